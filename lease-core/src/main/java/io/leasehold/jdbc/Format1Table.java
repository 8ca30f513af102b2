package io.leasehold.jdbc;

import java.sql.SQLException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The rules for a lease table that was created in format 1, or that an old instance still writes. Format 1 lacks the
 * columns {@code state}, {@code process} and {@code terms}.
 */
final class Format1Table {
    private static final Pattern EPOCH = Pattern.compile("([0-9]+)\t");

    private Format1Table() {}

    /** Whether the table has the columns of format 1. Returns false if that is unknown. */
    static boolean exists(String table, SessionExecutor sessions) {
        try {
            return sessions.call(session -> session.execute("select name, epoch, sequence, holder, claim, ttl,"
                    + " expires_at, released from " + table + " where 1 = 0"));
        } catch (SQLException e) {
            return false;
        }
    }

    static String remedy(String table) {
        return "If the table lacks the columns state, process and"
                + " terms, add them with the script io/leasehold/jdbc/migrate-1-to-2-<database>.sql"
                + (table.equals("lease") ? "" : ", with " + table + " as the table name")
                + ", or set lease.jdbc.initialize-schema to always. See lease-core/docs/older-releases.md.";
    }

    /**
     * Whether the column {@code process} may name an earlier leader, whose exit must not end the current term. A claim
     * in format 1 changes neither that column nor the terms, so the last line of the terms has another epoch.
     */
    static boolean hasStaleProcess(long epoch, String terms) {
        Matcher last = EPOCH.matcher(terms.substring(terms.lastIndexOf('\n') + 1));
        return last.lookingAt() && !last.group(1).equals(Long.toString(epoch));
    }
}
