package io.leasehold.jdbc;

import io.leasehold.internal.DatabaseProduct;
import io.leasehold.internal.Workers;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLTimeoutException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the statements of all leases and states of one {@link JdbcStores}. The calls stand in line, and a thread with a
 * connection runs one after another. Where a call waits too long, because another one hangs or waits for a lock, a further
 * connection helps. One is kept as long as a lease is open: a pool that the application has used up does not keep leases from
 * being renewed. That connection is exchanged regularly, so that the pool can retire it. Safe for use by several threads.
 */
final class Sessions {
    private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

    /** A statement that lost against another wrote nothing, and mostly wins the next time. */
    private static final int ATTEMPTS = 4;

    /** The state of a connection that failed while it was used. */
    private static final String CONNECTION_FAILED = "08006";

    /** Those count that hang: a pool or a driver that never answers takes no more threads. */
    private static final int MOST_CONNECTIONS = 4;

    /** A call that nobody has begun after this time asks for a further connection, again and again. */
    private static final int PATIENCE_MS = 250;

    /** Enough to discard the stale connections of a usual pool, and too few to flood a database that stays read-only. */
    private static final int RECONNECTS_PER_PERIOD = 32;

    private static final int SHORTEST_PERIOD_MS = 1000;

    private final DataSource dataSource;
    private final JdbcStores.Options options;
    private final Notices notices;
    private final BlockingQueue<Call<?>> line = new LinkedBlockingQueue<>();
    private final Set<Worker> workers = new HashSet<>();

    /** Those that may have a connection, also while they give it back. */
    private final Set<Worker> connected = ConcurrentHashMap.newKeySet();

    private final Set<String> checked = ConcurrentHashMap.newKeySet();
    private final Semaphore reconnects = new Semaphore(RECONNECTS_PER_PERIOD);
    private final Executor afterPeriod;
    private volatile @Nullable DatabaseProduct product;
    private volatile boolean warned;
    private int leases;

    Sessions(DataSource dataSource, JdbcStores.Options options, Notices notices) {
        this(
                dataSource,
                options,
                notices,
                CompletableFuture.delayedExecutor(
                        Math.max(SHORTEST_PERIOD_MS, 2 * options.timeoutMs()), TimeUnit.MILLISECONDS, Runnable::run));
    }

    /** @param afterPeriod runs a task after the time for which a connection is kept */
    Sessions(DataSource dataSource, JdbcStores.Options options, Notices notices, Executor afterPeriod) {
        this.afterPeriod = afterPeriod;
        this.dataSource = dataSource;
        this.options = options;
        this.notices = notices;
    }

    /** One statement; each time from its beginning. */
    interface Work<T extends @Nullable Object> {
        T run(Session session) throws SQLException;
    }

    /** Asks the server the first time, so the first call must not come from a {@link Work}. */
    DatabaseProduct product() throws SQLException {
        DatabaseProduct known = product;
        if (known == null) {
            known = call(session -> DatabaseProduct.of(session.connection()));
            product = known;
        }
        return known;
    }

    /** Looks once whether a table has these columns and can be used, and whether the server keeps what it acknowledges. */
    void check(String table, String columns) throws SQLException {
        if (!checked.contains(table)) {
            DatabaseProduct server = product();
            boolean unused = call(session -> {
                if (!warned) {
                    ServerWarnings.log(session, server);
                    warned = true;
                }
                return TableCheck.run(session, table, columns);
            });
            checked.add(table);
        }
    }

    /** Keeps a connection from the next call on, until {@link #closed()} was called as often. */
    synchronized void opened() {
        leases++;
    }

    /** With the last lease, returns when all connections have been given back, or had their time to be. Calls go on to work. */
    void closed() {
        synchronized (this) {
            leases--;
            if (leases > 0 || connected.isEmpty()) {
                return;
            }
        }
        try {
            // Whoever rests finds out that nobody needs its connection.
            boolean unused = callOnce(session -> true);
            CompletableFuture.allOf(
                            connected.stream().map(worker -> worker.gone).toArray(CompletableFuture<?>[]::new))
                    .get(options.timeoutMs(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (SQLException | ExecutionException | TimeoutException e) {
            LOG.debug("A connection is given back later", e);
        }
    }

    <T> T call(Work<T> work) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                return callOnce(work);
            } catch (SQLException e) {
                SqlFailure kind = SqlFailure.of(e);
                if (kind == SqlFailure.READ_ONLY && attempt <= RECONNECTS_PER_PERIOD && reconnects.tryAcquire()) {
                    // Nothing was written, and the next connection may lead to the new primary.
                    afterPeriod.execute(reconnects::release);
                } else if (attempt >= ATTEMPTS || kind != SqlFailure.CONFLICT) {
                    throw e;
                }
            }
        }
    }

    private <T> T callOnce(Work<T> work) throws SQLException {
        Call<T> call = new Call<>(work);
        try {
            return await(call);
        } catch (TimeoutException e) {
            String limit = options.timeoutMs() * 2 / 1000.0 + " s";
            String what = line.contains(call)
                    ? "The pool gave no connection within " + limit
                            + ": the database may be down, or all connections may be in use."
                            + " If the application needs them all, enlarge the pool"
                    : "The database didn't answer within " + limit;
            throw new SQLTimeoutException(what, CONNECTION_FAILED, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLNonTransientException("Interrupted while waiting for the database", CONNECTION_FAILED, e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e.getCause());
        } finally {
            if (!call.answer().isDone()) {
                line.remove(call);
                // A driver may take its time to end a connection.
                Workers.SHARED.execute(call::giveUp);
            }
        }
    }

    private <T> T await(Call<T> call) throws TimeoutException, InterruptedException, ExecutionException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        line.add(call);
        addWorker(1);
        int leftMs = 2 * options.timeoutMs();
        for (; leftMs > PATIENCE_MS; leftMs -= PATIENCE_MS) {
            try {
                return call.answer().get(PATIENCE_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (line.contains(call)) {
                    addWorker(MOST_CONNECTIONS);
                }
            }
        }
        return call.answer().get(leftMs, TimeUnit.MILLISECONDS);
    }

    /** Begins one more thread with a connection, unless there are so many. */
    private void addWorker(int most) {
        addWorker(most, null);
    }

    private synchronized void addWorker(int most, @Nullable Worker replaced) {
        if (workers.size() < most) {
            Worker worker = new Worker(replaced);
            connected.add(worker);
            try {
                Workers.SHARED.execute(worker);
            } catch (RuntimeException | Error e) {
                connected.remove(worker);
                throw e;
            }
            workers.add(worker);
        }
    }

    /** A failure to connect is the answer to all calls if nobody has a connection to run them on. */
    private synchronized void refuse(Worker worker, Throwable failure) {
        workers.remove(worker);
        while (workers.stream().noneMatch(other -> other.isConnected) && !line.isEmpty()) {
            line.remove().answer().completeExceptionally(failure);
        }
    }

    /** Whether a worker goes on: for the calls in the line, or as the one that rests until the next call. */
    private synchronized boolean staysOn(Worker worker, boolean sound) {
        boolean oneRests = workers.stream().anyMatch(other -> other != worker && other.rests && !other.isReplaced);
        worker.rests = sound && !worker.isReplaced && (!line.isEmpty() || (leases > 0 && !oneRests));
        if (!worker.rests) {
            workers.remove(worker);
            if (!line.isEmpty()) {
                addWorker(1);
            }
        }
        return worker.rests;
    }

    /** The worker keeps its connection until the next one is ready, because the pool may have none left. */
    private synchronized void exchange(Worker worker) {
        if (workers.stream().allMatch(other -> other.isConnected)) {
            addWorker(MOST_CONNECTIONS, worker);
        }
    }

    /**
     * A thread with a connection. No transaction of the application is bound to it, and nobody interrupts it: an embedded
     * database would close its files.
     */
    private final class Worker implements Runnable {
        private static final int LISTENS_EVERY_MS = 50;
        private static final int LOOKS_EVERY_MS = 1000;
        private static final int LOOKS_EVERY_CALLS = 16;

        private Call<?> last = new Call<>(notices::look);
        private boolean sound = true;
        private int calls;
        private volatile boolean isConnected;
        private volatile boolean rests;
        private volatile boolean exchangeDue;
        private volatile boolean isReplaced;
        private boolean exchangeScheduled;
        private boolean awaitsReplacement;
        private @Nullable Worker predecessor;
        private final CompletableFuture<Void> gone = new CompletableFuture<>();

        Worker(@Nullable Worker predecessor) {
            this.predecessor = predecessor;
        }

        @Override
        public void run() {
            Session session;
            try {
                session = new Session(dataSource.getConnection(), options);
            } catch (Throwable e) {
                leave();
                refuse(this, e);
                return;
            }
            isConnected = true;
            Workers.repeat(() -> runNext(session));
        }

        private void leave() {
            connected.remove(this);
            gone.complete(null);
        }

        /** A connection that is not kept is given back before its last caller goes on. */
        private boolean runNext(Session session) {
            if (predecessor != null) {
                sound = new Call<>(notices::continueOn).run(session);
                predecessor.isReplaced = sound;
                predecessor = null;
            }
            boolean goesOn = staysOn(this, sound);
            if (!goesOn) {
                // Not even if the rest fails: it may be set back already.
                sound = false;
                session.close();
                leave();
            }
            last.complete();
            if (goesOn) {
                sound = false;
                exchangeIfDue();
                last = next(session.listens() || awaitsReplacement ? LISTENS_EVERY_MS : LOOKS_EVERY_MS);
                sound = last.run(session);
            }
            return goesOn;
        }

        private void exchangeIfDue() {
            if (exchangeDue) {
                exchangeDue = false;
                exchangeScheduled = false;
                awaitsReplacement = true;
                exchange(this);
            }
            // A connection that is borrowed for a single call needs no timer.
            if (!exchangeScheduled && calls > 0) {
                afterPeriod.execute(() -> exchangeDue = true);
                exchangeScheduled = true;
            }
        }

        /** The next call in the line. If there is none for a while, or many without a pause, it is a look for notices. */
        private Call<?> next(int patienceMs) {
            Call<?> next = null;
            calls++;
            try {
                next = calls % LOOKS_EVERY_CALLS == 0 ? null : line.poll(patienceMs, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                LOG.debug("An interrupt does not end the connection", e);
            }
            rests = false;
            return next == null ? new Call<>(notices::look) : next;
        }
    }
}
