package io.leasehold.internal.sql;

import java.sql.Connection;
import java.util.function.Predicate;

/** The session of a state in a SQL database. */
public interface StateQueries {
    /** Waits until no transaction locks the state, and then runs a query on a connection of Leasehold's own. */
    boolean whenUnlocked(Predicate<Connection> query);
}
