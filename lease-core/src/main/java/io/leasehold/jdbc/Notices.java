package io.leasehold.jdbc;

import java.io.Closeable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * PostgreSQL's notices of hand-overs. All leases have one channel, and a notice says which lease it is about. Only a process
 * that listens sends notices, so that databases which know none are sent none. Works without PostgreSQL's driver, too. Safe
 * for use by several threads.
 */
final class Notices {
    private static final String CHANNEL = "leasehold";

    private record Watch(String location, Runnable onChange) {}

    private final List<Watch> watches = new CopyOnWriteArrayList<>();
    private volatile boolean heard;

    boolean areHeard() {
        return heard;
    }

    /** The statement, with a notice if it writes: then it has one row as its result. The location is its last parameter. */
    static String telling(String sql) {
        return "with written as (" + sql + " returning 1) select pg_notify('" + CHANNEL + "', ?) from written";
    }

    /** Calls back after each notice about a lease, until it is closed. */
    Closeable watch(String location, Runnable onChange) {
        Watch watch = new Watch(location, onChange);
        watches.add(watch);
        return () -> watches.remove(watch);
    }

    /** Calls back for the notices that have come on a connection. Returns whether there can be any. */
    boolean look(Session session) throws SQLException {
        if (watches.isEmpty() || !session.usesPostgresDriver()) {
            return false;
        }
        if (session.listens()) {
            tellWhatHasCome(session.connection());
        } else {
            session.listen(CHANNEL);
            heard = true;
            // Whatever happened while nobody listened may be news.
            watches.forEach(watch -> watch.onChange().run());
        }
        return true;
    }

    /** Subscribes a connection that replaces a subscribed one. No notification was missed, so no watch is called. */
    boolean continueOn(Session session) throws SQLException {
        if (heard) {
            session.listen(CHANNEL);
        }
        return heard;
    }

    /** Reads for a millisecond, because an encrypted socket does not tell what has arrived. */
    private void tellWhatHasCome(Connection connection) throws SQLException {
        PGNotification[] found = connection.unwrap(PGConnection.class).getNotifications(1);
        for (PGNotification notice : found == null ? new PGNotification[0] : found) {
            for (Watch watch : watches) {
                if (watch.location().equals(notice.getParameter())) {
                    watch.onChange().run();
                }
            }
        }
    }
}
