package io.leasehold.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** The databases that Leasehold is tested with. */
public enum DatabaseProduct {
    POSTGRESQL,
    MARIADB,
    MYSQL,
    H2,
    OTHER;

    /** Asks the server, because a driver reports its own product for every server that speaks its protocol. */
    public static DatabaseProduct of(Connection connection) throws SQLException {
        DatabaseProduct protocol = protocolOf(connection);
        return switch (protocol) {
            case POSTGRESQL -> describe(connection).startsWith("PostgreSQL") ? POSTGRESQL : OTHER;
            case MARIADB, MYSQL -> describe(connection).contains("MariaDB") ? MARIADB : MYSQL;
            case H2, OTHER -> protocol;
        };
    }

    /** The server's own description of itself. */
    public static String describe(Connection connection) throws SQLException {
        DatabaseProduct protocol = protocolOf(connection);
        if (protocol == H2 || protocol == OTHER) {
            return String.valueOf(connection.getMetaData().getDatabaseProductName());
        }
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("select version()")) {
            return result.next() ? String.valueOf(result.getString(1)) : "";
        }
    }

    /** Whether the connection's driver could be connected to this product. Sends no statement. */
    public boolean matchesDriverOf(Connection connection) throws SQLException {
        return protocolOf(connection) == (isMysqlFamily() ? MYSQL : this);
    }

    public boolean isMysqlFamily() {
        return this == MARIADB || this == MYSQL;
    }

    private static DatabaseProduct protocolOf(Connection connection) throws SQLException {
        return switch (String.valueOf(connection.getMetaData().getDatabaseProductName())) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MariaDB", "MySQL" -> MYSQL;
            case "H2" -> H2;
            default -> OTHER;
        };
    }
}
