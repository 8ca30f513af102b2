package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A database's notifications between sessions, such as PostgreSQL's {@code LISTEN} and {@code NOTIFY}. */
public interface Notices {
    String listen(String channel);

    String unlisten(String channel);

    /** Wraps a statement so that it notifies and returns one row if it writes. The payload is the last parameter. */
    String withNotify(String write, String channel);

    /** The payloads that have arrived since the last call. Doesn't wait for any. */
    List<String> received(Connection connection) throws SQLException;
}
