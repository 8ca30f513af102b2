package io.leasehold.internal.sql;

import io.leasehold.internal.ChangeAdvice;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The databases that Leasehold is tested with. */
public final class Dialects {
    /** The first match counts. */
    static final List<Dialect> TESTED =
            List.of(new PostgresDialect(), new MariaDbDialect(), new MysqlDialect(), new H2Dialect());

    private static final Dialect UNTESTED = new Untested();

    private Dialects() {}

    /** Asks the server, because a driver reports its own product for every server that speaks its protocol. */
    public static Dialect ofServer(Connection connection) throws SQLException {
        String description = describeServer(connection);
        for (Dialect dialect : TESTED) {
            if (dialect.matchesDriverOf(connection) && dialect.matchesServer(description)) {
                return dialect;
            }
        }
        return UNTESTED;
    }

    /** Chooses by the driver, without a statement. Use it for rules that hold for all servers of one protocol. */
    public static Dialect ofDriver(Connection connection) throws SQLException {
        String product = Dialect.productOf(connection);
        return TESTED.stream()
                .filter(dialect -> dialect.matchesDriver(product))
                .findFirst()
                .orElse(UNTESTED);
    }

    public static String describeServer(Connection connection) throws SQLException {
        return ofDriver(connection).describeServer(connection);
    }

    private static final class Untested extends Dialect {
        @Override
        public @Nullable String scriptName() {
            return null;
        }

        @Override
        boolean matchesDriver(String product) {
            return false;
        }

        @Override
        public void logWarnings(SqlSession session) throws SQLException {
            LOG.warn(
                    "Leasehold is not tested with the database {}. Its statements may fail there, and a frozen leader's"
                            + " transaction may block the takeover. Use PostgreSQL, MySQL, MariaDB or H2, or another store."
                            + ChangeAdvice.BEFORE_A_MOVE,
                    Dialects.describeServer(session.connection()));
        }
    }
}
