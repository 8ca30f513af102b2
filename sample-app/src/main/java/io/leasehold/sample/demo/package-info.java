/** The demo: starts the processes, injects faults, and counts the rows in the database. */
@NullMarked
package io.leasehold.sample.demo;

import org.jspecify.annotations.NullMarked;
