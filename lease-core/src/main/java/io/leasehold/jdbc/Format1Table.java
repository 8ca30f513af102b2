package io.leasehold.jdbc;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rules for a lease table that release 29346d7 created or still writes. It knows no state, process and terms. */
final class Format1Table {
    private static final Pattern EPOCH = Pattern.compile("([0-9]+)\t");

    private Format1Table() {}

    static String remedy(String table) {
        return "If it is a table of leases without the columns state, process and terms, add them with the script"
                + " io/leasehold/jdbc/migrate-1-to-2-<database>.sql"
                + (table.equals("lease")
                        ? ", or set lease.jdbc.initialize-schema to always."
                        : ", with " + table + " as the table name.")
                + " See lease-core/docs/upgrading.md.";
    }

    /**
     * Whether the column {@code process} may name an earlier leader, whose exit must not end the current term. A claim in
     * format 1 changes neither that column nor the terms, so the last line of the terms has another epoch.
     */
    static boolean hasStaleProcess(long epoch, String terms) {
        Matcher last = EPOCH.matcher(terms.substring(terms.lastIndexOf('\n') + 1));
        return last.lookingAt() && !last.group(1).equals(Long.toString(epoch));
    }
}
