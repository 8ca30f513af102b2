/**
 * A lease and its state in a database: one row each, in PostgreSQL, MySQL, MariaDB or H2.
 *
 * <p>Every write is one statement on a connection of its own, committed by itself, on the condition of what was read. No
 * clock of a client or a server is in a condition, and times are stored as text in UTC. Only a commit of the state can be a
 * part of a transaction of the application, if that is asked for.
 */
@NullMarked
package io.leasehold.jdbc;

import org.jspecify.annotations.NullMarked;
