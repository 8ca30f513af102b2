package io.leasehold.sample.demo;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.SortedMap;
import java.util.TreeMap;

/** Queries the database that the processes write to. Used by one thread. */
final class Database implements AutoCloseable {
    /**
     * The replica that leads, or led last.
     *
     * @param replica its name
     * @param epoch its epoch; 0 before the first election
     */
    record Leader(String replica, long epoch) {
        static final Leader NONE = new Leader("none", 0);

        @Override
        public String toString() {
            return replica + ", epoch " + epoch;
        }
    }

    private final Connection connection;

    private Database(Connection connection) {
        this.connection = connection;
    }

    /** Connects to the database of the run. */
    static Database open(String url) throws SQLException {
        return new Database(DriverManager.getConnection(url));
    }

    /** Reads the leader from the lease table, which also has rows for member leases and partitions. */
    Leader leader() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery("select holder, epoch from lease where name = 'sample'")) {
            return found.next()
                    ? new Leader(found.getString("holder").split("-", 2)[0], found.getLong("epoch"))
                    : Leader.NONE;
        }
    }

    long published() throws SQLException {
        return count("from published");
    }

    long orders() throws SQLException {
        return count("from orders");
    }

    long ordersOf(long epoch) throws SQLException {
        return count("from orders where epoch = " + epoch);
    }

    /** Counts the numbers that are in a table more than once. */
    long twice(String table) throws SQLException {
        return count("from (select number from " + table + " group by number having count(*) > 1)");
    }

    /** Counts the published numbers up to {@code upTo} that are missing from a table. */
    long lost(String table, long upTo) throws SQLException {
        return count("from published p where number <= " + upTo + " and not exists (select 1 from " + table
                + " s where s.number = p.number)");
    }

    /** Counts, for each instance, the feeds whose newest entry it stored. */
    SortedMap<String, Integer> readers() throws SQLException {
        SortedMap<String, Integer> readers = new TreeMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery(
                        "select distinct on (feed) feed, number, instance from readings order by feed, number desc")) {
            while (found.next()) {
                readers.merge(found.getString("instance"), 1, Integer::sum);
            }
        }
        return readers;
    }

    /** Counts the feeds with a missing or duplicate entry. Each feed numbers its entries from 1. */
    long faultyFeeds() throws SQLException {
        return count("from (select feed from readings group by feed"
                + " having count(*) <> max(number) or count(distinct number) <> max(number))");
    }

    long count(String what) throws SQLException {
        return number("select count(*) " + what);
    }

    /** Returns the only value of a query, and 0 for null. */
    long number(String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery(query)) {
            found.next();
            return found.getLong(1);
        }
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
