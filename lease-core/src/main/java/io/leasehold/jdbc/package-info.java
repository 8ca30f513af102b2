/**
 * Leases and their states in PostgreSQL, MySQL, MariaDB or H2, with one row for each. Start with
 * {@link io.leasehold.jdbc.JdbcStores}.
 *
 * <p>Writes are conditional on the row that was read, and run on connections that Leasehold borrows for itself. No
 * condition depends on a clock, and times are stored as text in UTC. Only a commit of the state can join an
 * application's transaction.
 */
@NullMarked
package io.leasehold.jdbc;

import org.jspecify.annotations.NullMarked;
