/** The application that the starter runs in: its clock, threads, switches and shutdown timeouts. */
@NullMarked
package io.leasehold.spring.internal.runtime;

import org.jspecify.annotations.NullMarked;
