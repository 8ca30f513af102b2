/** The application's infrastructure: a message broker and a database. */
@NullMarked
package io.leasehold.sample.backend;

import org.jspecify.annotations.NullMarked;
