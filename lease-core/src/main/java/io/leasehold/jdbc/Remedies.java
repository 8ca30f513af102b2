package io.leasehold.jdbc;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import io.leasehold.internal.sql.SqlFailure;
import io.leasehold.store.UnsuitableStoreException;

/** What to do about a failure of the database. An application that waits says it, and so does one that doesn't start. */
@SuppressWarnings("deprecation")
final class Remedies {
    private Remedies() {}

    /**
     * Tells failures apart that only a person can mend, by a change in the database.
     *
     * @throws LeaseConfigurationException where this is such a failure
     */
    static void requireSuitable(SQLException failure, String what, String table) {
        SqlFailure kind = SqlFailure.of(failure);
        String advice = of(failure, table);
        boolean needsAPerson =
                kind == SqlFailure.NO_TABLE || kind == SqlFailure.OTHER_COLUMNS || kind == SqlFailure.DENIED;
        if (needsAPerson && advice != null) {
            throw new UnsuitableStoreException(
                    "The table cannot be used for " + what + ": " + failure.getMessage() + ".", advice, failure);
        }
    }

    /** Null where the failure has to speak for itself. */
    static @Nullable String of(SQLException failure, String table) {
        return switch (SqlFailure.of(failure)) {
            case NO_TABLE ->
                "There is no table " + table + " that this user can see. Create it with the script"
                        + " io/leasehold/jdbc/schema-<database>.sql of the library's jar. The Spring Boot starter creates"
                        + " the tables lease and lease_state if lease.jdbc.initialize-schema is always.";
            case OTHER_COLUMNS ->
                "The table " + table + " has other columns than expected. Compare it with the script"
                        + " io/leasehold/jdbc/schema-<database>.sql of the library's jar. "
                        + Format1Table.remedy(table);
            case DENIED ->
                "The database user lacks a permission on table " + table + ". Grant it select, insert and update.";
            case READ_ONLY ->
                "The database takes no writes at present: it is a replica, or was set to read-only. That says nothing"
                        + " about who holds the lease. Connect to the primary, or wait until it takes writes again.";
            case POOLER -> "The server and the driver disagree about a prepared statement. " + SqlFailure.POOLER_ADVICE;
            case DUPLICATE, CONFLICT, ABORTED, OTHER -> null;
        };
    }
}
