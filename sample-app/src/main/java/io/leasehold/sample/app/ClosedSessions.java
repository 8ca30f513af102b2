package io.leasehold.sample.app;

import com.zaxxer.hikari.SQLExceptionOverride;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;

/**
 * Makes the pool discard a connection whose session H2 has closed, as it does when a new leader takes over from a frozen one.
 * HikariCP doesn't know H2's error codes, and doesn't validate a connection that is in constant use.
 */
public final class ClosedSessions implements SQLExceptionOverride {
    /** HikariCP creates it from the name in {@code application.yml}. */
    public ClosedSessions() {}

    @java.lang.Override
    public SQLExceptionOverride.Override adjudicate(SQLException failure) {
        return failure instanceof SQLNonTransientConnectionException
                ? SQLExceptionOverride.Override.MUST_EVICT
                : SQLExceptionOverride.Override.CONTINUE_EVICT;
    }
}
