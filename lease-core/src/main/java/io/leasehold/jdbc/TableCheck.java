package io.leasehold.jdbc;

import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;

/** Whether a table is there, and may be read and written; found by statements that change no row. */
final class TableCheck {

    private TableCheck() {}

    static boolean run(Session session, String table, String columns) throws SQLException {
        String[] statements = {
            "select " + columns + " from " + table + " where name = ''",
            "update " + table + " set sequence = sequence where name = '' and name = '-'",
            "insert into " + table + " select * from " + table + " where name = '' and name = '-'"
        };
        for (String sql : statements) {
            session.execute(sql);
        }
        return true;
    }

    /** Refuses a row whose name isn't exactly the one asked for: two names that are equal to a collation would share a lease. */
    static void requireExactName(String name, ResultSet row, String table) throws SQLException {
        String found = row.getString("name");
        if (!name.equals(found)) {
            throw new SQLDataException("Table " + table + " takes the name '" + found + "' for '" + name
                    + "'. Give its column name a collation that tells case, accents and trailing blanks apart, as the"
                    + " script io/leasehold/jdbc/schema-<database>.sql of the library's jar does, or rename the lease");
        }
    }
}
