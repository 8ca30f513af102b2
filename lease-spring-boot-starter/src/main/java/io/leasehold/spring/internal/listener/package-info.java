/** The interfaces and tools with which the package of a messaging technology describes its listener containers. */
@NullMarked
package io.leasehold.spring.internal.listener;

import org.jspecify.annotations.NullMarked;
