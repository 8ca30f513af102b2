/** The differences between SQL databases, with one {@link io.leasehold.internal.sql.Dialect} for each. Not API. */
@NullMarked
package io.leasehold.internal.sql;

import org.jspecify.annotations.NullMarked;
