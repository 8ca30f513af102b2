package io.leasehold.spring.transaction;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.NotHolderException;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Commits of the state, and rows of the application, in one transaction. */
class LeaseTransactionsTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class,
                    TransactionAutoConfiguration.class))
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(
                    "lease.name=orders",
                    "lease.store=jdbc",
                    "lease.ttl=1h",
                    "lease.jdbc.initialize-schema=always",
                    "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000");

    @TempDir
    Path directory;

    /** A leader with a table of its own. */
    private record Leader(ApplicationContext context, LeaderState state, JdbcTemplate jdbc) {
        TransactionTemplate transaction() {
            return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        }

        void insert(int number) {
            jdbc.update("insert into work values (?)", number);
        }

        List<Integer> rows() {
            return jdbc.queryForList("select id from work order by id", Integer.class);
        }

        /** As another process does that has claimed the lease. */
        void succeed() {
            StateStore states =
                    new JdbcStores(context.getBean(DataSource.class), JdbcStores.Options.DEFAULTS).state("orders");
            states.open(state.epoch() + 1, "successor", "jdbc:lease/orders");
        }
    }

    private void lead(ApplicationContextRunner application, Consumer<Leader> work) {
        application.run(context -> {
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
            JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            jdbc.execute("create table work (id int)");
            work.accept(new Leader(context, context.getBean(LeaderState.class), jdbc));
        });
    }

    @Test
    void rowsAndCheckpointAreCommittedTogetherOrNotAtAll() {
        lead(runner, leader -> {
            leader.transaction().executeWithoutResult(transaction -> {
                leader.insert(1);
                leader.state().commit("last", "1");
            });
            leader.transaction().executeWithoutResult(transaction -> {
                leader.insert(2);
                leader.state().commit("last", "2");
                transaction.setRollbackOnly();
            });
            assertThat(leader.rows()).containsExactly(1);
            assertThat(leader.state().entries()).isEqualTo(Map.of("last", "1"));
            assertThat(leader.context().getBean(StateStore.class).snapshot()).isEqualTo(Map.of("last", "1"));
        });
    }

    @Test
    void aTypedCheckpointIsPartOfItsTransaction() {
        record Cursor(long id) {}
        lead(runner, leader -> {
            LeaderState state = leader.state();
            leader.transaction().executeWithoutResult(transaction -> state.commitValue("last", new Cursor(1)));
            leader.transaction().executeWithoutResult(transaction -> {
                state.commitValue("last", new Cursor(2));
                assertThat(state.get("last", Cursor.class)).contains(new Cursor(2));
                transaction.setRollbackOnly();
            });
            assertThat(state.get("last", Cursor.class)).contains(new Cursor(1));
        });
    }

    @Test
    void aTransactionOfALeaderThatHasBeenSucceededIsRolledBack() {
        for (boolean checkpoint : new boolean[] {true, false}) {
            lead(runner, leader -> {
                assertThatThrownBy(() -> leader.transaction().executeWithoutResult(transaction -> {
                            leader.insert(1);
                            if (checkpoint) {
                                leader.state().commit("last", "1");
                            } else {
                                leader.state().fence();
                            }
                            // The successor does not have to wait for a transaction that goes on.
                            leader.succeed();
                        }))
                        .isInstanceOf(StateFenceException.class);
                assertThat(leader.rows()).isEmpty();
                await().until(() -> !leader.context().getBean(LeaderLease.class).isHeld());
                leader.jdbc().execute("drop all objects");
            });
        }
    }

    @Test
    void contextsThatShareTheTransactionManagerOfTheirParentDontDisturbEachOther() {
        ApplicationContextRunner withoutLease = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class))
                .withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        withoutLease.run(parent -> {
            ApplicationContextRunner child = new ApplicationContextRunner()
                    .withParent(parent)
                    .withConfiguration(StarterAutoConfigurations.all())
                    .withPropertyValues("lease.store=jdbc", "lease.ttl=1h", "lease.jdbc.initialize-schema=always");
            child.withPropertyValues("lease.name=invoices").run(sibling -> {
                lead(child.withPropertyValues("lease.name=orders"), leader -> {
                    TransactionTemplate own = leader.transaction();
                    own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
                    leader.transaction().executeWithoutResult(outer -> {
                        leader.insert(1);
                        own.executeWithoutResult(inner -> leader.insert(2));
                        leader.state().commit("last", "1");
                    });
                    assertThat(leader.rows()).containsExactly(1, 2);
                    assertThat(leader.state().entries()).isEqualTo(Map.of("last", "1"));
                    assertThatThrownBy(() -> leader.transaction().executeWithoutResult(transaction -> {
                                leader.insert(3);
                                leader.state().commit("last", "3");
                                leader.succeed();
                            }))
                            .isInstanceOf(StateFenceException.class);
                    assertThat(leader.rows()).containsExactly(1, 2);
                });
            });
        });
    }

    @Test
    void aTransactionsCheckpointsAreVisibleOnlyToItUntilItCommits() {
        lead(runner, leader -> {
            leader.state().commit(Map.of("a", "1", "b", "1"));
            leader.transaction().executeWithoutResult(transaction -> {
                leader.state().commit("a", "2");
                leader.state().remove("b");
                leader.state().commit("c", "2");
                assertThat(leader.state().entries()).isEqualTo(Map.of("a", "2", "c", "2"));
                assertThat(leader.state().get("b")).isEmpty();
                assertThat(elsewhere(leader.state()::entries)).isEqualTo(Map.of("a", "1", "b", "1"));
            });
            assertThat(elsewhere(leader.state()::entries)).isEqualTo(Map.of("a", "2", "c", "2"));
        });
    }

    private static <T> T elsewhere(java.util.concurrent.Callable<T> call) {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            return thread.submit(call).get();
        } catch (Exception e) {
            throw new AssertionError(e);
        } finally {
            thread.shutdown();
        }
    }

    @Test
    void aRollbackToASavepointDiscardsTheLaterCheckpoints() {
        lead(runner, leader -> {
            leader.transaction().executeWithoutResult(transaction -> {
                Object empty = transaction.createSavepoint();
                leader.state().commit("first", "1");
                transaction.rollbackToSavepoint(empty);
                leader.state().commit("a", "1");
                Object savepoint = transaction.createSavepoint();
                leader.state().commit("a", "2");
                leader.state().commit("b", "2");
                transaction.rollbackToSavepoint(savepoint);
                assertThat(leader.state().entries()).isEqualTo(Map.of("a", "1"));
            });
            assertThat(leader.state().entries()).isEqualTo(Map.of("a", "1"));
        });
    }

    @Test
    void aCheckpointOfARequiresNewTransactionSurvivesTheOuterRollback() {
        lead(runner, leader -> {
            TransactionTemplate own = leader.transaction();
            own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            leader.transaction().executeWithoutResult(outer -> {
                leader.state().commit("outer", "1");
                own.executeWithoutResult(inner -> {
                    assertThat(leader.state().entries()).isEmpty();
                    leader.state().commit("inner", "1");
                });
                assertThat(leader.state().entries()).isEqualTo(Map.of("outer", "1", "inner", "1"));
                outer.setRollbackOnly();
            });
            assertThat(leader.state().entries()).isEqualTo(Map.of("inner", "1"));
        });
    }

    @Test
    void aCommitInAReadOnlyTransactionAndAFenceOutsideATransactionAreRefused() {
        lead(runner, leader -> {
            TransactionTemplate reading = leader.transaction();
            reading.setReadOnly(true);
            assertThatThrownBy(() -> reading.executeWithoutResult(
                            transaction -> leader.state().commit("a", "1")))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("readOnly");
            assertThatThrownBy(leader.state()::fence).hasMessageContaining("has to be called in a transaction");
        });
    }

    private static void inCallback(TransactionSynchronization callback) {
        TransactionSynchronizationManager.registerSynchronization(callback);
    }

    /** An inner transaction suspends what is bound to the thread, also when the outer one has just been committed. */
    @Test
    void aTransactionAfterACommitLeavesTheNextOnesOfItsThreadAsTheyAre() {
        lead(runner, leader -> {
            TransactionTemplate own = leader.transaction();
            own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            leader.transaction().executeWithoutResult(outer -> {
                leader.state().commit("last", "1");
                inCallback(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        own.executeWithoutResult(inner -> leader.insert(1));
                    }
                });
            });
            leader.transaction().executeWithoutResult(next -> {
                leader.insert(2);
                leader.state().commit("last", "2");
            });
            assertThat(leader.context().getBean(StateStore.class).snapshot()).isEqualTo(Map.of("last", "2"));
            assertThatThrownBy(() -> leader.transaction().executeWithoutResult(next -> {
                        leader.insert(3);
                        leader.state().commit("last", "3");
                        leader.succeed();
                    }))
                    .isInstanceOf(StateFenceException.class);
            assertThat(leader.rows()).containsExactly(1, 2);
        });
    }

    @Test
    void aCheckpointFromABeforeCommitCallbackIsPartOfTheTransaction() {
        lead(runner, leader -> {
            TransactionTemplate own = leader.transaction();
            own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            for (boolean rollback : new boolean[] {true, false}) {
                assertThat(catchThrowable(() -> leader.transaction().executeWithoutResult(outer -> {
                            leader.state().commit("first", "1");
                            inCallback(new TransactionSynchronization() {
                                @Override
                                public void beforeCommit(boolean readOnly) {
                                    // Waits for nothing that the outer transaction has locked.
                                    own.executeWithoutResult(
                                            inner -> leader.state().commit("inner", "1"));
                                    leader.state().commit("last", "1");
                                    if (rollback) {
                                        throw new IllegalStateException("chosen by the test");
                                    }
                                }
                            });
                        })))
                        .satisfies(e -> assertThat(e == null).isEqualTo(!rollback));
                assertThat(leader.context().getBean(StateStore.class).snapshot())
                        .isEqualTo(rollback ? Map.of("inner", "1") : Map.of("first", "1", "inner", "1", "last", "1"));
            }
        });
    }

    @Test
    void concurrentTransactionsLoseNothing() {
        int threads = 10;
        int each = 20;
        lead(runner.withPropertyValues("spring.datasource.hikari.maximum-pool-size=12"), leader -> {
            ExecutorService pool = Executors.newFixedThreadPool(threads);
            List<Future<?>> all = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                String key = "key" + thread;
                all.add(pool.submit(() -> {
                    for (int number = 1; number <= each; number++) {
                        String value = Integer.toString(number);
                        leader.transaction().executeWithoutResult(transaction -> {
                            leader.insert(1);
                            leader.state().commit(key, value);
                        });
                        leader.state().commit("alone" + key, value);
                    }
                }));
            }
            for (Future<?> one : all) {
                elsewhere(one::get);
            }
            pool.shutdown();
            assertThat(leader.rows()).hasSize(threads * each);
            assertThat(leader.context().getBean(StateStore.class).snapshot())
                    .hasSize(2 * threads)
                    .allSatisfy((key, value) -> assertThat(value).isEqualTo(Integer.toString(each)))
                    .isEqualTo(leader.state().entries());
        });
    }

    @Test
    void aStateThatIsElsewhereIsCommittedAfterTheTransaction() {
        lead(
                runner.withPropertyValues("lease.state.store=file", "lease.state.path=" + directory.resolve("state")),
                leader -> {
                    StateStore files = leader.context().getBean(StateStore.class);
                    leader.transaction().executeWithoutResult(transaction -> {
                        leader.insert(1);
                        leader.state().commit("last", "1");
                        assertThat(leader.state().get("last")).contains("1");
                        assertThat(files.snapshot()).isEmpty();
                        assertThatThrownBy(leader.state()::fence).hasMessageContaining("set lease.store=jdbc");
                    });
                    assertThat(files.snapshot()).isEqualTo(Map.of("last", "1"));
                    leader.transaction().executeWithoutResult(transaction -> {
                        leader.state().commit("last", "2");
                        transaction.setRollbackOnly();
                    });
                    assertThat(files.snapshot()).isEqualTo(Map.of("last", "1"));
                });
    }

    /** From an older checkpoint, the work would be done again. */
    @Test
    void aCheckpointElsewhereIsWrittenAsSoonAsThatIsPossible() {
        lead(runner, leader -> {
            TransactionTemplate elsewhere = new TransactionTemplate(
                    new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID())));
            leader.jdbc().execute("alter table lease_state rename to away");
            CompletableFuture<Void> work = CompletableFuture.runAsync(
                    () -> elsewhere.executeWithoutResult(begun -> leader.state().commit("last", "1")));
            LeaderLease lease = leader.context().getBean(LeaderLease.class);
            await().until(() -> lease.status().stateFailure() != null);
            assertThat(work).isNotDone();

            leader.jdbc().execute("alter table away rename to lease_state");
            work.join();
            assertThat(leader.state().get("last")).contains("1");
        });
    }

    static class Poller {
        private final Service service;

        Poller(Service service) {
            this.service = service;
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional
        public void poll(Runnable work) {
            work.run();
        }

        @LeaderOnly(onStandby = SKIP)
        public void delegate(Runnable work) {
            service.handle(work);
        }
    }

    static class Service {
        @Transactional
        public void handle(Runnable work) {
            work.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Polling {
        @Bean
        Poller poller(Service service) {
            return new Poller(service);
        }

        @Bean
        Service service() {
            return new Service();
        }
    }

    @Test
    void aTransactionThatALeaderOnlyMethodJoinsIsFencedByItself() {
        lead(runner.withUserConfiguration(Polling.class), leader -> {
            Poller poller = leader.context().getBean(Poller.class);
            assertThatThrownBy(() -> leader.transaction().executeWithoutResult(begun -> {
                        poller.poll(() -> leader.insert(1));
                        leader.succeed();
                    }))
                    .isInstanceOf(StateFenceException.class);
            assertThat(leader.rows()).isEmpty();
        });
    }

    @Test
    void aTransactionOfALeaderOnlyMethodIsFencedByItself() {
        for (boolean delegated : new boolean[] {true, false}) {
            lead(runner.withUserConfiguration(Polling.class), leader -> {
                Poller poller = leader.context().getBean(Poller.class);
                Service service = leader.context().getBean(Service.class);
                poller.poll(() -> leader.insert(1));
                Runnable work = () -> {
                    leader.insert(2);
                    leader.succeed();
                };
                assertThatThrownBy(() -> {
                            if (delegated) {
                                poller.delegate(work);
                            } else {
                                poller.poll(work);
                            }
                        })
                        .isInstanceOf(StateFenceException.class);
                // Whatever else the application does is its own affair.
                service.handle(() -> leader.insert(3));
                assertThat(leader.rows()).containsExactly(1, 3);
                leader.jdbc().execute("drop all objects");
            });
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Managers {
        @Bean
        @Primary
        DataSourceTransactionManager manager(DataSource database) {
            return new DataSourceTransactionManager(database);
        }

        @Bean
        @Lazy
        DataSourceTransactionManager reports(DataSource database) {
            return new DataSourceTransactionManager(database);
        }
    }

    @Test
    void aLazyTransactionManagerStaysLazyAndIsListenedTo() {
        lead(runner.withUserConfiguration(Managers.class), leader -> {
            ConfigurableApplicationContext context = (ConfigurableApplicationContext) leader.context();
            assertThat(context.getBeanFactory().containsSingleton("reports")).isFalse();
            assertThat(context.getBean("reports", DataSourceTransactionManager.class)
                            .getTransactionExecutionListeners())
                    .containsExactly(context.getBean(TransactionListener.class));
        });
    }

    /** A technology of listeners with one container, whose messages come from the test. */
    @Configuration(proxyBeanMethods = false)
    static class Listening {
        @Bean
        ListenerSource listeners() {
            ListenerContainer container = new ListenerContainer("feed", new io.leasehold.spring.support.Poller());
            return () -> Stream.of(container);
        }
    }

    @Test
    void aMessagesTransactionIsFencedWhetherTheContainerOrTheListenerBeginsIt() {
        for (boolean begunByContainer : new boolean[] {true, false}) {
            lead(
                    runner.withUserConfiguration(Polling.class, Listening.class)
                            .withPropertyValues("lease.listeners=feed"),
                    leader -> {
                        ListenerContainer container = leader.context()
                                .getBean("listeners", ListenerSource.class)
                                .containers()
                                .findFirst()
                                .orElseThrow();
                        Service service = leader.context().getBean(Service.class);
                        await().pollInSameThread().until(() -> begins(container));
                        service.handle(() -> leader.insert(1));
                        container.leave();
                        Runnable message = () -> {
                            container.enter();
                            try {
                                service.handle(() -> {
                                    leader.insert(2);
                                    leader.succeed();
                                });
                            } finally {
                                container.leave();
                            }
                        };
                        assertThatThrownBy(() -> {
                                    if (begunByContainer) {
                                        leader.transaction().executeWithoutResult(begun -> message.run());
                                    } else {
                                        message.run();
                                    }
                                })
                                .isInstanceOf(StateFenceException.class);
                        service.handle(() -> leader.insert(3));
                        assertThat(leader.rows()).containsExactly(1, 3);
                        leader.jdbc().execute("drop all objects");
                    });
        }
    }

    @Test
    void theStatusShowsAFailedTransactionalCommitUntilACommitSucceeds() {
        lead(runner, leader -> {
            LeaderLease lease = leader.context().getBean(LeaderLease.class);
            leader.jdbc().execute("alter table lease_state rename to away");
            assertThatThrownBy(() -> leader.transaction()
                            .executeWithoutResult(begun -> leader.state().commit("last", "1")))
                    .isInstanceOf(StateStoreException.class);
            assertThat(lease.status().stateFailure()).contains("The last commit failed");
            assertThat(lease.counts().commits()).containsEntry(CommitOutcome.UNKNOWN, 1L);

            leader.jdbc().execute("alter table away rename to lease_state");
            leader.transaction().executeWithoutResult(begun -> leader.state().commit("last", "1"));
            assertThat(lease.status().stateFailure()).isNull();
        });
    }

    @Test
    void anExternallyReformattedStateEndsTheTermInsteadOfRefusingEveryCommit() {
        lead(runner, leader -> {
            leader.state().commit("last", "1");
            leader.jdbc().update("update lease_state set entries = replace(entries, ':', ' : ')");
            assertThatThrownBy(() -> leader.transaction()
                            .executeWithoutResult(begun -> leader.state().commit("last", "2")))
                    .isInstanceOf(StateFenceException.class);
            LeaderLease lease = leader.context().getBean(LeaderLease.class);
            await().until(() -> lease.status().epoch() > 1 && lease.isHeld());
            leader.state().commit("last", "2");
        });
    }

    private static boolean begins(ListenerContainer container) {
        try {
            container.enter();
            return true;
        } catch (NotHolderException notYet) {
            return false;
        }
    }
}
