package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The queries for many leases at once. A poll transfers only the columns that a renewal changes, and a digest of the
 * others. The server computes the digest, so a poll also sees an edit by hand.
 */
final class LeaseTable {
    /**
     * A row, and the digest of the columns that a renewal doesn't change. The digest is null if the server has none.
     */
    record Polled(LeaseRow row, @Nullable String digest) {}

    private interface RowReader {
        void read(String name, ResultSet row) throws SQLException;
    }

    private final String table;
    private final @Nullable String digest;

    LeaseTable(String table, Dialect dialect) {
        this.table = table;
        this.digest = dialect.digestOf(LeaseRow.stableColumns());
    }

    /**
     * Returns the rows that exist. Takes a second statement only for rows that are new or changed by more than a
     * renewal.
     *
     * @param known the result of earlier polls
     */
    Map<String, Polled> poll(Session session, Set<String> names, Map<String, Polled> known) throws SQLException {
        Map<String, Polled> found = new HashMap<>();
        List<String> changed = new ArrayList<>();
        // A single lease is usually read because it has changed.
        if (digest == null || known.isEmpty() || names.size() == 1) {
            changed.addAll(names);
        } else {
            select(session, LeaseRow.renewedColumns(), names, (name, row) -> {
                Polled before = known.get(name);
                String now = row.getString("digest");
                if (before != null && now != null && now.equals(before.digest())) {
                    found.put(name, new Polled(before.row().renewed(row), now));
                } else {
                    changed.add(name);
                }
            });
        }
        if (!changed.isEmpty()) {
            select(
                    session,
                    LeaseRow.columns(),
                    changed,
                    (name, row) -> found.put(
                            name, new Polled(LeaseRow.read(row), digest == null ? null : row.getString("digest"))));
        }
        return found;
    }

    private void select(Session session, String columns, Collection<String> names, RowReader reader)
            throws SQLException {
        String sql = "select name, " + columns + (digest == null ? "" : ", " + digest + " as digest") + " from " + table
                + " where name in (?" + ",?".repeat(names.size() - 1) + ")";
        try (PreparedStatement statement = session.prepare(sql)) {
            int parameter = 1;
            for (String name : names) {
                statement.setString(parameter++, name);
            }
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    String name = result.getString("name");
                    if (!names.contains(name)) {
                        TableCheck.requireExactName(String.join("' or '", names), result, table);
                    }
                    reader.read(name, result);
                }
            }
        }
    }

    /** May return further names if the collation isn't exact. */
    List<String> namesWithPrefix(Session session, String prefix) throws SQLException {
        List<String> names = new ArrayList<>();
        try (PreparedStatement statement =
                session.prepare("select name from " + table + " where name like ? escape '!'")) {
            statement.setString(1, prefix.replaceAll("[!%_]", "!$0") + "%");
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    names.add(result.getString(1));
                }
            }
        }
        return names;
    }
}
