package io.leasehold.jdbc;

import io.leasehold.internal.sql.Notices;
import java.io.Closeable;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Announces hand-overs, if the database has {@link Notices}. All leases share one channel, and the payload is the
 * lease's location. Only a process that has subscribed sends notifications. Thread-safe.
 */
final class Notifications {
    private static final String CHANNEL = "leasehold";

    private record Watch(String location, Runnable onChange) {}

    private final List<Watch> watches = new CopyOnWriteArrayList<>();
    private volatile @Nullable Notices subscribed;

    /**
     * Wraps a statement so that it notifies and returns one row if it writes. The location is the last parameter. Null
     * unless this process has subscribed.
     */
    @Nullable
    String withNotify(String sql) {
        Notices notices = subscribed;
        return notices == null ? null : notices.withNotify(sql, CHANNEL);
    }

    Closeable watch(String location, Runnable onChange) {
        Watch watch = new Watch(location, onChange);
        watches.add(watch);
        return () -> watches.remove(watch);
    }

    /**
     * Subscribes the session, or dispatches the notifications that it has received. Returns false if it did neither.
     */
    boolean poll(Session session) throws SQLException {
        Notices notices = watches.isEmpty() ? null : session.notices();
        if (notices == null) {
            return false;
        }
        if (session.listens()) {
            notices.received(session.connection()).forEach(this::dispatch);
        } else {
            session.listen(CHANNEL);
            subscribed = notices;
            // Notifications that were sent before the subscription are lost.
            watches.forEach(watch -> watch.onChange().run());
        }
        return true;
    }

    /**
     * Returns the channel for a session that replaces another one, or null if there is no subscription. The two
     * sessions overlap, so no notification is lost and the watches needn't be called.
     */
    @Nullable
    String channelToResume() {
        return subscribed == null ? null : CHANNEL;
    }

    private void dispatch(String location) {
        for (Watch watch : watches) {
            if (watch.location().equals(location)) {
                watch.onChange().run();
            }
        }
    }
}
