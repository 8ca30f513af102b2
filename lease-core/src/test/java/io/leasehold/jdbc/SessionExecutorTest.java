package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A call to a database ends in time even if the driver hangs. */
@Tag("slow")
class SessionExecutorTest {
    private static final SessionExecutor.Work<Boolean> STATEMENT = session -> session.execute("select 1");

    private final CountDownLatch over = new CountDownLatch(1);

    /** A driver may open a further connection to end the first one, and that can hang as well. */
    @RepeatedTest(value = 5, failureThreshold = 1)
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aCallEndsInItsTimeThoughItsConnectionCannotBeAborted() {
        SessionExecutor sessions = sessions(Duration.ofMillis(100), this::hanging);
        try {
            assertThatThrownBy(() -> sessions.call(STATEMENT))
                    .isInstanceOf(SQLTimeoutException.class)
                    .hasMessageContaining("within 0.2 s");
        } finally {
            over.countDown();
        }
    }

    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aConnectionThatHangsHoldsUpNoOtherCall() throws Exception {
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), TestDatabase.H2_MEMORY.pool()::getConnection);
        Thread hanging = startHangingCall(sessions);
        assertThat(sessions.call(STATEMENT)).isTrue();
        assertThat(hanging.isAlive()).isTrue();
        over.countDown();
        hanging.join();
    }

    @Test
    void aConnectionIsGivenBackWhereNoMemoryIsLeftToSetItUp() throws Exception {
        Connection connection = TestDatabase.H2_MEMORY.pool().getConnection();
        Connection failing = proxy(Connection.class, (self, method, arguments) -> {
            if (method.getName().equals("getAutoCommit")) {
                throw new OutOfMemoryError("simulated");
            }
            return method.invoke(connection, arguments);
        });
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), () -> failing);
        assertThatThrownBy(() -> sessions.call(STATEMENT)).hasRootCauseInstanceOf(OutOfMemoryError.class);
        assertThat(connection.isClosed()).isTrue();
    }

    /** A primary that was replaced may go on running, and a pool would hand out its connections for long. */
    @Test
    void aConnectionToADatabaseThatTakesNoWritesIsEnded() {
        List<String> calls = new CopyOnWriteArrayList<>();
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), () -> {
            Connection connection = TestDatabase.H2_MEMORY.pool().getConnection();
            return proxy(Connection.class, (self, method, arguments) -> {
                calls.add(method.getName());
                return method.invoke(connection, arguments);
            });
        });

        assertThatThrownBy(() -> sessions.call(session -> {
                    throw new SQLException("read-only", "HY000", 1290);
                }))
                .isInstanceOf(SQLException.class);
        assertThat(calls).contains("abort");
    }

    /** Otherwise the application would close its pool under a connection that is still in use. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void theLastLeaseIsClosedWhenEveryConnectionIsGivenBack() throws Exception {
        List<Connection> connections = new CopyOnWriteArrayList<>();
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), () -> {
            Connection connection = TestDatabase.H2_MEMORY.pool().getConnection();
            connections.add(connection);
            return connection;
        });
        AtomicBoolean allGivenBack = new AtomicBoolean();
        sessions.leaseOpened();
        Thread slow = startHangingCall(sessions);
        Thread closing = new Thread(() -> {
            sessions.leaseClosed();
            allGivenBack.set(connections.stream().allMatch(SessionExecutorTest::isClosed));
        });
        closing.start();
        await().until(() -> connections.stream().anyMatch(SessionExecutorTest::isClosed));
        over.countDown();
        closing.join();
        slow.join();
        assertThat(allGivenBack).isTrue();
    }

    /** The pool can only retire a connection that it gets back, and it may have no other one. */
    @Test
    void theKeptConnectionIsReturnedOnceAnotherOneIsBorrowed() throws Exception {
        BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
        Semaphore free = new Semaphore(1);
        DataSource pool = proxy(DataSource.class, (self, method, arguments) -> {
            free.acquire();
            return TestDatabase.H2_MEMORY.pool().getConnection();
        });
        SessionExecutor sessions = new SessionExecutor(pool, TestDatabase.PATIENT, new Notifications(), timers::add);
        sessions.leaseOpened();
        Connection first = sessions.call(Session::connection);

        timers.take().run();
        await().until(free::hasQueuedThreads);
        assertThat(sessions.call(Session::connection)).isSameAs(first);

        free.release(100);
        await().until(() -> {
            Optional.ofNullable(timers.poll()).ifPresent(Runnable::run);
            return first.isClosed();
        });
        assertThat(sessions.call(STATEMENT)).isTrue();
        sessions.leaseClosed();
    }

    @Test
    void partitionsBorrowABoundedNumberOfConnectionsAndLeaveRoomForARenewal() throws Exception {
        List<Connection> connections = new CopyOnWriteArrayList<>();
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), () -> {
            Connection connection = TestDatabase.H2_MEMORY.pool().getConnection();
            connections.add(connection);
            return connection;
        });
        AtomicInteger running = new AtomicInteger();
        List<Thread> callers = Stream.generate(() -> startPartitionCall(sessions, session -> {
                    running.incrementAndGet();
                    awaitOver();
                    return true;
                }))
                .limit(30)
                .toList();
        await().until(() -> running.get() >= 15);

        int runningAtRenewal = sessions.call(session -> running.get());
        assertThat(runningAtRenewal).isLessThanOrEqualTo(16);

        over.countDown();
        for (Thread caller : callers) {
            caller.join();
        }
        assertThat(running).hasValue(30);
        await().until(() -> connections.stream().allMatch(SessionExecutorTest::isClosed));
    }

    @Test
    void withAnExhaustedPoolPartitionsShareTheKeptConnectionAndARenewalComesFirst() throws Exception {
        AtomicBoolean exhausted = new AtomicBoolean();
        SessionExecutor sessions = sessions(Duration.ofMinutes(1), () -> {
            if (exhausted.getAndSet(true)) {
                throw new SQLTimeoutException("The pool is exhausted");
            }
            return TestDatabase.H2_MEMORY.pool().getConnection();
        });
        sessions.leaseOpened();
        List<String> order = new CopyOnWriteArrayList<>();
        List<Thread> callers = new ArrayList<>(List.of(startHangingCall(sessions)));
        for (int i = 0; i < 3; i++) {
            callers.add(startPartitionCall(sessions, session -> order.add("commit")));
        }
        await().until(() -> callers.stream().allMatch(SessionExecutorTest::isWaiting));
        Thread renewal = start(() -> sessions.call(session -> order.add("renewal")));
        callers.add(renewal);
        await().until(() -> isWaiting(renewal));

        over.countDown();
        for (Thread caller : callers) {
            caller.join();
        }

        assertThat(order).containsExactly("renewal", "commit", "commit", "commit");
        sessions.leaseClosed();
    }

    @Test
    void aTimeoutNamesWhyThePoolsLastAttemptHasFailed() {
        AtomicBoolean refused = new AtomicBoolean();
        SessionExecutor sessions = sessions(Duration.ofMillis(50), () -> {
            if (refused.getAndSet(true)) {
                awaitOver();
            }
            throw new SQLException("No connection is available", new SQLException("The password is wrong", "28P01"));
        });

        await().untilAsserted(() -> assertThatThrownBy(() -> sessions.call(session -> true))
                .hasMessageContainingAll("The pool provided no connection", "The password is wrong"));
    }

    private static boolean isWaiting(Thread caller) {
        return caller.getState() == Thread.State.TIMED_WAITING;
    }

    private static Thread startPartitionCall(SessionExecutor sessions, SessionExecutor.Work<Boolean> work) {
        return start(() -> sessions.callForPartition(work));
    }

    private static Thread start(Callable<Boolean> call) {
        Thread caller = new Thread(() -> assertThatNoException().isThrownBy(call::call));
        caller.start();
        return caller;
    }

    private Thread startHangingCall(SessionExecutor sessions) {
        AtomicBoolean begun = new AtomicBoolean();
        Thread caller = new Thread(() -> assertThatNoException()
                .isThrownBy(() -> sessions.call(session -> {
                    begun.set(true);
                    awaitOver();
                    return true;
                })));
        caller.start();
        await().untilTrue(begun);
        return caller;
    }

    private void awaitOver() {
        try {
            over.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean isClosed(Connection connection) {
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static SessionExecutor sessions(Duration timeout, Callable<Connection> connections) {
        DataSource dataSource = proxy(DataSource.class, (self, method, arguments) -> connections.call());
        return new SessionExecutor(
                dataSource, new JdbcStores.Options("lease", "lease_state", timeout, false), new Notifications());
    }

    /** Neither runs a statement nor can be aborted until the test is over. */
    private Connection hanging() throws SQLException {
        Connection connection = TestDatabase.H2_MEMORY.pool().getConnection();
        return proxy(Connection.class, (self, method, arguments) -> {
            if (Set.of("prepareStatement", "abort").contains(method.getName())) {
                over.await();
                throw new SQLTimeoutException("The test is over");
            }
            try {
                return method.invoke(connection, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler calls) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
    }
}
