package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Checks that a table exists and may be read and written, with statements that change no row. Thread-safe. */
final class TableCheck {
    private final SessionExecutor sessions;
    private final Set<String> checked = ConcurrentHashMap.newKeySet();
    private volatile boolean warned;

    TableCheck(SessionExecutor sessions) {
        this.sessions = sessions;
    }

    /** Skips a table that has passed before. The first check also warns if the server may lose acknowledged commits. */
    void run(String table, String columns) throws SQLException {
        if (checked.contains(table)) {
            return;
        }
        Dialect dialect = sessions.dialect();
        boolean unused = sessions.call(session -> {
            if (!warned) {
                dialect.logWarnings(session);
                warned = true;
            }
            session.execute("select " + columns + " from " + table + " where name = ''");
            session.execute("update " + table + " set sequence = sequence where name = '' and name = '-'");
            session.execute("insert into " + table + " select * from " + table + " where name = '' and name = '-'");
            return true;
        });
        checked.add(table);
    }

    /**
     * Refuses a row whose name differs from the requested one. Otherwise two names that the collation treats as equal
     * would share a lease.
     */
    static void requireExactName(String name, ResultSet row, String table) throws SQLException {
        String found = row.getString("name");
        if (!name.equals(found)) {
            throw new SQLDataException("Table " + table + " treats the names '" + found + "' and '" + name
                    + "' as equal. Give its column 'name' a collation that distinguishes case, accents and trailing"
                    + " spaces, as the script io/leasehold/jdbc/schema-<database>.sql of the library's jar does, or"
                    + " rename the lease");
        }
    }
}
