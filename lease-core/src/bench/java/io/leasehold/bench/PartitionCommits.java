package io.leasehold.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/** Commits of partitions on PostgreSQL, in turn with a hand-written fenced update on the same pool. */
final class PartitionCommits {
    private static final int THREADS = 16;
    private static final int CONNECTIONS = 20;
    private static final int ROUNDS = 7;
    private static final Duration ROUND = Duration.ofMillis(400);

    /** On few cores, the JIT compiler competes with the measured threads until it is done. */
    private static final Duration WARM_UP = Duration.ofSeconds(4);

    private interface Commit {
        void run(int partition) throws SQLException;
    }

    private final Table table;
    private final HikariDataSource pool;
    private final PlainTransactions transactions;
    private final List<Partition> held;
    private final AtomicLong offsets = new AtomicLong(1_000_000);

    /** The partition that each thread commits next. No two threads share one. */
    private final int[] next = IntStream.range(0, THREADS).toArray();

    private PartitionCommits(Table table, HikariDataSource pool, PlainTransactions transactions, List<Partition> held) {
        this.table = table;
        this.pool = pool;
        this.transactions = transactions;
        this.held = held;
    }

    static void measure(Table table) throws Exception {
        try (HikariDataSource pool = Wire.pool("commits", CONNECTIONS)) {
            PlainTransactions transactions = new PlainTransactions(pool);
            for (int count : new int[] {64, 1_000, 10_000}) {
                try (Partitions partitions = PartitionStarts.onPostgres("commits" + count, count, pool)) {
                    partitions.joinTransactions(transactions);
                    PartitionStarts.startAlone(partitions);
                    new PartitionCommits(table, pool, transactions, partitions.held()).measure();
                }
            }
        }
    }

    private void measure() throws Exception {
        createTables();
        if (held.size() == 64) {
            for (Commit commit :
                    List.<Commit>of(this::commit, this::commitByHand, this::transaction, this::transactionByHand)) {
                double unused = perSecond(commit, WARM_UP);
            }
        }
        compare("commits a second", this::commit, this::commitByHand);
        compare("transactions a second", this::transaction, this::transactionByHand);
        if (held.size() == 1_000) {
            compare("transactions a second, with an insert", this::insert, this::insertByHand);
            String byHand = Table.number(bytesSent(this::commitByHand)) + " by hand";
            add("sent for a commit", "bytes", new Table.Values(bytesSent(this::commit)), byHand);
            countFailures();
        }
    }

    private void createTables() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("drop table if exists checkpoint, event;"
                    + " create table event (source int not null, position bigint not null);"
                    + " create table checkpoint (id int primary key, epoch bigint not null, position text not null);"
                    + " insert into checkpoint select id, 1, '' from generate_series(0, " + (held.size() - 1) + ") id");
        }
    }

    private void commit(int partition) {
        held.get(partition).state().commit("offset", Long.toString(offsets.incrementAndGet()));
    }

    private void commitByHand(int partition) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            update(connection, partition);
        }
    }

    private void transaction(int partition) throws SQLException {
        transactions.run(null, connection -> commit(partition));
    }

    private void transactionByHand(int partition) throws SQLException {
        transactions.run(null, connection -> update(connection, partition));
    }

    /** The commit only tags the transaction. Its write follows the insert. */
    private void insert(int partition) throws SQLException {
        transactions.run(null, connection -> {
            commit(partition);
            insertEvent(connection, partition);
        });
    }

    private void insertByHand(int partition) throws SQLException {
        transactions.run(null, connection -> {
            insertEvent(connection, partition);
            update(connection, partition);
        });
    }

    private void insertEvent(Connection connection, int partition) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("insert into event values (?, ?)")) {
            insert.setInt(1, partition);
            insert.setLong(2, offsets.get());
            insert.executeUpdate();
        }
    }

    private void update(Connection connection, int partition) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("update checkpoint set position = ? where id = ? and epoch = ?")) {
            update.setString(1, Long.toString(offsets.incrementAndGet()));
            update.setInt(2, partition);
            update.setLong(3, 1);
            if (update.executeUpdate() != 1) {
                throw new IllegalStateException("Partition " + partition + " has no row");
            }
        }
    }

    /** The share is the median of the rounds' shares, because the machine's speed drifts. Round 0 only warms up. */
    private void compare(String what, Commit measured, Commit byHand) throws Exception {
        List<Double> rates = new ArrayList<>();
        List<Double> baselines = new ArrayList<>();
        List<Double> shares = new ArrayList<>();
        for (int round = 0; round <= ROUNDS; round++) {
            double baseline = perSecond(byHand, ROUND);
            double rate = perSecond(measured, ROUND);
            if (round > 0) {
                rates.add(rate);
                baselines.add(baseline);
                shares.add(100 * rate / baseline);
            }
        }
        Table.Values share = new Table.Values(shares);
        String beside = Table.number(share.median()) + " % (" + share.range() + ") of "
                + Table.number(new Table.Values(baselines).median()) + " by hand";
        add(what, "", new Table.Values(rates), beside);
    }

    private double bytesSent(Commit commit) throws SQLException {
        Wire.Traffic before = Wire.traffic(pool);
        for (int partition = 0; partition < held.size(); partition++) {
            commit.run(partition);
        }
        return (double) Wire.traffic(pool).since(before).sent() / held.size();
    }

    private void countFailures() throws Exception {
        LongAdder attempts = new LongAdder();
        LongAdder failures = new LongAdder();
        Commit counted = partition -> {
            attempts.increment();
            try {
                transactions.run(Connection.TRANSACTION_REPEATABLE_READ, connection -> commit(partition));
            } catch (SQLException | StateStoreException e) {
                failures.increment();
            }
        };
        double unused = perSecond(counted, Duration.ofSeconds(3));
        String beside = "of " + Table.number(attempts.doubleValue());
        add("failed transactions at repeatable read", "", new Table.Values(failures.doubleValue()), beside);
    }

    private double perSecond(Commit commit, Duration time) throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(THREADS);
        try {
            long startNs = System.nanoTime();
            List<Callable<Long>> threads = IntStream.range(0, THREADS)
                    .<Callable<Long>>mapToObj(thread -> () -> repeat(commit, thread, startNs + time.toNanos()))
                    .toList();
            long done = 0;
            for (Future<Long> thread : executor.invokeAll(threads)) {
                done += thread.get();
            }
            return done * 1e9 / (System.nanoTime() - startNs);
        } finally {
            executor.shutdown();
        }
    }

    private long repeat(Commit commit, int thread, long untilNs) throws SQLException {
        long done = 0;
        for (; System.nanoTime() - untilNs < 0; done++) {
            int partition = next[thread];
            next[thread] = partition + THREADS < held.size() ? partition + THREADS : thread;
            commit.run(partition);
        }
        return done;
    }

    private void add(String what, String unit, Table.Values values, String beside) {
        table.add(Table.number(held.size()) + " partitions: " + what, "PostgreSQL", unit, values, beside);
    }
}
