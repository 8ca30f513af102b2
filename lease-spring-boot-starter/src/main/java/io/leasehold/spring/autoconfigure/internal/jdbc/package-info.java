/** Configures the JDBC store and creates its tables. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.jdbc;

import org.jspecify.annotations.NullMarked;
