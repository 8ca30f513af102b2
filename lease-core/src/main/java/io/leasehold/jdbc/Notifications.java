package io.leasehold.jdbc;

import java.io.Closeable;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * Announces hand-overs with PostgreSQL's {@code LISTEN} and {@code NOTIFY}. All leases share one channel, and the payload is
 * the lease's location. Only a process that has subscribed sends notifications, so other databases never get the statement.
 * Works without PostgreSQL's driver on the class path. Thread-safe.
 */
final class Notifications {
    private static final String CHANNEL = "leasehold";

    private record Watch(String location, Runnable onChange) {}

    private final List<Watch> watches = new CopyOnWriteArrayList<>();
    private volatile boolean subscribed;

    boolean isSubscribed() {
        return subscribed;
    }

    /** Wraps a statement so that it notifies and returns one row if it writes. The location is the last parameter. */
    static String withNotify(String sql) {
        return "with written as (" + sql + " returning 1) select pg_notify('" + CHANNEL + "', ?) from written";
    }

    Closeable watch(String location, Runnable onChange) {
        Watch watch = new Watch(location, onChange);
        watches.add(watch);
        return () -> watches.remove(watch);
    }

    /** Subscribes the session, or dispatches the notifications that it has received. Returns false if it did neither. */
    boolean poll(Session session) throws SQLException {
        if (watches.isEmpty() || !session.usesPostgresDriver()) {
            return false;
        }
        if (session.listens()) {
            dispatch(session);
        } else {
            session.listen(CHANNEL);
            subscribed = true;
            // Notifications that were sent before the subscription are lost.
            watches.forEach(watch -> watch.onChange().run());
        }
        return true;
    }

    /** Subscribes a session that replaces a subscribed one. No notification was missed, so no watch is called. */
    boolean resubscribe(Session session) throws SQLException {
        if (subscribed) {
            session.listen(CHANNEL);
        }
        return subscribed;
    }

    /** Reads for a millisecond, because an encrypted socket doesn't report whether data is available. */
    private void dispatch(Session session) throws SQLException {
        PGNotification[] received =
                session.connection().unwrap(PGConnection.class).getNotifications(1);
        for (PGNotification notification : received == null ? new PGNotification[0] : received) {
            for (Watch watch : watches) {
                if (watch.location().equals(notification.getParameter())) {
                    watch.onChange().run();
                }
            }
        }
    }
}
