package io.leasehold.jdbc;

import java.io.Closeable;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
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

    /** The channel for a session that replaces another one; null for none. It misses no notification, so no watch is called. */
    @Nullable
    String channelToResume() {
        return subscribed ? CHANNEL : null;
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
