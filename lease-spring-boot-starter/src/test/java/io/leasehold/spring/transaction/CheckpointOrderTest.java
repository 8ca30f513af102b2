package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.state.StateFenceException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A checkpoint is written with its rows, after them, or the call throws. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class CheckpointOrderTest {

    private final String url = newDatabase();
    private final String otherUrl = newDatabase();
    private final DataSource otherDatabase = new DriverManagerDataSource(otherUrl);
    private final JdbcTemplate other = new JdbcTemplate(otherDatabase);
    private final DataSourceTransactionManager otherManager = new DataSourceTransactionManager(otherDatabase);

    private static String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    enum Phase {
        BEFORE_COMMIT,
        BEFORE_COMPLETION,
        AFTER_COMMIT,
        AFTER_COMPLETION,
        AFTER_ROLLBACK
    }

    private record Callback(Phase phase, Runnable work) implements TransactionSynchronization {
        @Override
        public void beforeCommit(boolean readOnly) {
            runIn(Phase.BEFORE_COMMIT);
        }

        @Override
        public void beforeCompletion() {
            runIn(Phase.BEFORE_COMPLETION);
        }

        @Override
        public void afterCommit() {
            runIn(Phase.AFTER_COMMIT);
        }

        @Override
        public void afterCompletion(int status) {
            runIn(status == STATUS_COMMITTED ? Phase.AFTER_COMPLETION : Phase.AFTER_ROLLBACK);
        }

        private void runIn(Phase now) {
            if (phase == now) {
                work.run();
            }
        }
    }

    /** A call with a transaction attribute. */
    private record Scope(String name, PlatformTransactionManager manager, Propagation propagation) {
        void run(Consumer<TransactionStatus> work) {
            TransactionTemplate template = new TransactionTemplate(manager);
            template.setPropagationBehavior(propagation.value());
            template.executeWithoutResult(work);
        }

        @Override
        public String toString() {
            return name + " " + propagation;
        }
    }

    private void withTwoManagers(Consumer<OrderApplication> test) {
        lead(runner(url).withBean(Listener.class).withBean(Service.class), leader -> {
            otherManager.addListener(leader.context().getBean(TransactionListener.class));
            other.execute("create table orders (number int primary key)");
            test.accept(leader);
        });
    }

    private static Scope own(OrderApplication leader, Propagation propagation) {
        return new Scope("own", leader.context().getBean(PlatformTransactionManager.class), propagation);
    }

    private Scope other(Propagation propagation) {
        return new Scope("other", otherManager, propagation);
    }

    private List<Scope> scopes(OrderApplication leader) {
        List<Scope> all = new ArrayList<>();
        for (Propagation propagation : Propagation.values()) {
            all.add(own(leader, propagation));
            all.add(other(propagation));
        }
        return all;
    }

    /** Writes a row into each database, and then their checkpoint. */
    private void store(OrderApplication leader, int number) {
        leader.insert(number);
        other.update("insert into orders values (?)", number);
        leader.state().commit("last", Integer.toString(number));
    }

    /** Reads on other connections, and so sees only what has committed. */
    private boolean hasRows(int number) {
        String sql = "select number from orders where number = " + number;
        return !new JdbcTemplate(new DriverManagerDataSource(url, "sa", ""))
                        .queryForList(sql)
                        .isEmpty()
                && !new JdbcTemplate(new DriverManagerDataSource(otherUrl))
                        .queryForList(sql)
                        .isEmpty();
    }

    private static boolean hasCheckpoint(OrderApplication leader, int number) {
        return Integer.toString(number).equals(leader.storedState().get("last"));
    }

    /** Three scopes within each other, of which none or one rolls back. */
    @Test
    @Tag("slow")
    void noNestingOfScopesPutsACheckpointAheadOfItsRowsOrDropsIt() {
        withTwoManagers(leader -> {
            SoftAssertions softly = new SoftAssertions();
            int number = 0;
            for (Scope outer : List.of(own(leader, Propagation.REQUIRED), other(Propagation.REQUIRED))) {
                for (Scope middle : scopes(leader)) {
                    for (Scope inner : scopes(leader)) {
                        for (int failing = -1; failing < 3; failing++) {
                            nest(leader, List.of(outer, middle, inner), failing, ++number, softly);
                        }
                    }
                }
            }
            softly.assertAll();
        });
    }

    private void nest(OrderApplication leader, List<Scope> scopes, int failing, int number, SoftAssertions softly) {
        String name = scopes + ", scope " + failing + " rolls back";
        Runnable check = () -> softly.assertThat(!hasCheckpoint(leader, number) || hasRows(number))
                .as("not ahead: %s", name)
                .isTrue();
        Runnable work = () -> store(leader, number);
        for (int depth = scopes.size() - 1; depth >= 0; depth--) {
            Runnable inner = work;
            Scope scope = scopes.get(depth);
            boolean fails = depth == failing;
            work = () -> scope.run(status -> {
                inner.run();
                check.run();
                if (fails) {
                    throw new ArithmeticException();
                }
            });
        }
        Throwable thrown = catchThrowable(work::run);
        check.run();
        if (thrown == null) {
            softly.assertThat(hasCheckpoint(leader, number))
                    .as("written: %s", name)
                    .isTrue();
        } else {
            softly.assertThat(thrown)
                    .as(name)
                    .isInstanceOfAny(ArithmeticException.class, IllegalTransactionStateException.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aCallbackWritesItsCheckpointAfterItsRowsOrThrows(Phase phase) {
        withTwoManagers(leader -> {
            List<@Nullable Scope> scopes = new ArrayList<>(scopes(leader));
            scopes.add(null);
            SoftAssertions softly = new SoftAssertions();
            int number = 0;
            for (Scope scope : scopes) {
                int stored = ++number;
                Throwable thrown = inCallback(leader, phase, () -> {
                    if (scope == null) {
                        store(leader, stored);
                    } else {
                        scope.run(status -> store(leader, stored));
                    }
                    softly.assertThat(!hasCheckpoint(leader, stored) || hasRows(stored))
                            .as("not ahead: %s", scope)
                            .isTrue();
                });
                softly.assertThat(hasCheckpoint(leader, stored))
                        .as("written unless it throws: %s, %s", scope, thrown)
                        .isEqualTo(thrown == null);
                if (scope == null || scope.propagation() == Propagation.REQUIRES_NEW) {
                    softly.assertThat(thrown).as("%s", scope).isNull();
                } else if (thrown != null && !(thrown instanceof IllegalTransactionStateException)) {
                    softly.assertThat(thrown).as("%s", scope).hasMessageContaining("REQUIRES_NEW");
                }
            }
            softly.assertAll();
        });
    }

    private static @Nullable Throwable inCallback(OrderApplication leader, Phase phase, Runnable work) {
        AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
        own(leader, Propagation.REQUIRED).run(status -> {
            TransactionSynchronizationManager.registerSynchronization(
                    new Callback(phase, () -> thrown.set(catchThrowable(work::run))));
            if (phase == Phase.AFTER_ROLLBACK) {
                status.setRollbackOnly();
            }
        });
        return thrown.get();
    }

    static class Listener {
        @TransactionalEventListener
        public void afterCommit(Runnable event) {
            event.run();
        }
    }

    static class Service {
        @Transactional
        public void run(Runnable work) {
            work.run();
        }
    }

    @Test
    void aCommitInAnEndedTransactionFailsAndAdvisesRequiresNew() {
        withTwoManagers(leader -> {
            Runnable late = () -> leader.context().getBean(Service.class).run(() -> store(leader, 2));
            AtomicReference<@Nullable Throwable> inListener = new AtomicReference<>();

            leader.store(
                    1, () -> leader.context().publishEvent((Runnable) () -> inListener.set(catchThrowable(late::run))));

            assertThat(inListener.get())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("REQUIRES_NEW");
            assertThat(inCallback(
                            leader,
                            Phase.AFTER_COMMIT,
                            () -> leader.context().getBean(Service.class).run(() -> store(leader, 3))))
                    .hasMessageContaining("REQUIRES_NEW");
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            leader.store(4, () -> {});
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "4"));
        });
    }

    @Test
    void aCheckpointThatWaitsForAnOuterTransactionIsSeenAndReported(CapturedOutput log) {
        withTwoManagers(leader -> other(Propagation.REQUIRED).run(outer -> {
            leader.store(1, () -> {});
            leader.inTransaction(() -> assertThat(leader.state().get("last")).contains("1"));

            assertThat(leader.storedState()).isEmpty();
            assertThat(log).contains("within a transaction of another manager", "readOnly");
        }));
    }

    @Test
    void aReadOnlyOuterTransactionDelaysNoCheckpoint(CapturedOutput log) {
        withTwoManagers(leader -> {
            TransactionTemplate reading = new TransactionTemplate(otherManager);
            reading.setReadOnly(true);
            reading.executeWithoutResult(outer -> {
                leader.store(1, () -> {});

                assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            });
            assertThat(log).doesNotContain("not fenced");
        });
    }

    /** The managers of message brokers don't synchronize, but they suspend the synchronizations of the outer transaction. */
    @Test
    void anUnsynchronizedTransactionDoesNotHideTheOneAroundIt() {
        otherManager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
        withTwoManagers(leader -> {
            Scope own = own(leader, Propagation.REQUIRED);
            own.run(outer -> other(Propagation.REQUIRED).run(inner -> own.run(joined -> store(leader, 1))));
            own.run(outer -> {
                other(Propagation.REQUIRED).run(inner -> store(leader, 2));
                outer.setRollbackOnly();
            });

            assertThat(leader.orders()).containsExactly(1);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
        });
    }

    /** Spring then reports the end of the inner transaction to no listener. */
    @Test
    void anInnerTransactionWhoseListenerThrowsLeavesTheOuterOneFenced() {
        withTwoManagers(leader -> {
            otherManager.addListener(new TransactionExecutionListener() {
                @Override
                public void beforeCommit(TransactionExecution transaction) {
                    throw new TransactionSystemException("The listener has failed");
                }
            });

            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        leader.insert(1);
                        assertThatThrownBy(() -> other(Propagation.REQUIRED).run(inner -> {}))
                                .hasMessage("The listener has failed");
                        leader.takeOver();
                    }))
                    .isInstanceOf(StateFenceException.class);

            assertThat(leader.orders()).isEmpty();
        });
    }
}
