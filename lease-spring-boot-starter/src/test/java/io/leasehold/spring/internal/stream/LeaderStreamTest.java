package io.leasehold.spring.internal.stream;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.partition.Partition;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Streams in an application context. The test thread plays the source's callback. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class LeaderStreamTest {
    private static final String[] TWO_LEASES = {"lease.leases.a.ttl=1h", "lease.leases.b.ttl=1h"};
    private static final String[] PARTITIONS = {"lease.leases.feed.partitions=4", "lease.renew-interval=500ms"};

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;USER=sa";
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));

    /** Stays silent until its connection is closed. */
    static class Source implements LeaderStream {
        private final Map<Integer, Reading> open = new ConcurrentHashMap<>();

        @Override
        public void read(Reading reading) throws Exception {
            CountDownLatch closed = new CountDownLatch(1);
            reading.closeOnStop(() -> {
                open.remove(reading.partition(), reading);
                closed.countDown();
            });
            open.put(reading.partition(), reading);
            closed.await();
        }

        Reading reading(int partition) {
            return await().until(() -> open.get(partition), Objects::nonNull);
        }

        Set<Integer> partitions() {
            return Set.copyOf(open.keySet());
        }
    }

    private ApplicationContextRunner application() {
        jdbc.execute("create table if not exists orders (number int primary key)");
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(TestClock.class, TestClock::running)
                .withBean(PatientStores.class)
                .withPropertyValues(
                        "spring.application.name=feed",
                        "lease.store=jdbc",
                        "lease.ttl=1h",
                        "lease.renew-interval=20s",
                        "lease.retry-delay=20ms",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=" + url.replace(";USER=sa", ""),
                        "spring.datasource.username=sa");
    }

    private ApplicationContextRunner application(Source source) {
        return application().withBean("orders", LeaderStream.class, () -> source);
    }

    private static Runnable insert(ApplicationContext context, int... numbers) {
        return () -> {
            for (int number : numbers) {
                new JdbcTemplate(context.getBean(DataSource.class)).update("insert into orders values (?)", number);
            }
        };
    }

    private static void awaitTakeover(ApplicationContext standby) {
        standby.getBean(TestClock.class).advanceUntilHeld(standby.getBean(LeaderLease.class));
    }

    private static Map<String, String> checkpoints(StateStore store) {
        return ReservedEntries.hide(store.snapshot());
    }

    private List<Integer> orders() {
        return jdbc.queryForList("select number from orders order by number", Integer.class);
    }

    private static ListenersStatus listeners(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners();
    }

    @Test
    void onlyTheLeaderReadsAndItsSuccessorContinuesOnASilentStream() {
        Source first = new Source();
        Source second = new Source();
        application(first).run(leader -> {
            Reading reading = first.reading(0);
            reading.handle("batch 1", insert(leader, 1, 2));
            application(second).run(standby -> {
                assertThat(listeners(standby).stopped()).containsExactly("orders");
                assertThat(listeners(leader).running()).containsExactly("orders");

                leader.getBean(LeaderLease.class).stepDown();
                awaitTakeover(standby);

                assertThat(second.reading(0).position()).contains("batch 1");
                assertThat(second.reading(0).epoch()).isEqualTo(2);
                await().until(() -> first.partitions().isEmpty());
                assertThatThrownBy(() -> reading.handle("3", insert(leader, 3)))
                        .isInstanceOf(CancellationException.class);
                assertThat(orders()).containsExactly(1, 2);
            });
        });
    }

    @Test
    void theWorkOfAReplacedLeaderRollsBackWithItsPosition() {
        Source source = new Source();
        application(source).run(context -> {
            StateStore store = context.getBean(StateStore.class);
            Reading reading = source.reading(0);
            reading.handle("1", insert(context, 1));

            assertThatThrownBy(() -> reading.handle("2", () -> {
                        insert(context, 2).run();
                        store.open(2, "successor", "jdbc:lease/feed");
                    }))
                    .hasStackTraceContaining("TransactionManager");

            assertThat(orders()).containsExactly(1);
            assertThat(checkpoints(store)).isEqualTo(Map.of("stream.orders", "1"));
        });
    }

    @Test
    void anEventWithoutAPositionIsFenced() {
        Source source = new Source();
        application(source).run(context -> {
            StateStore store = context.getBean(StateStore.class);
            Reading reading = source.reading(0);
            reading.handle(insert(context, 1));

            assertThatThrownBy(() -> reading.handle(() -> {
                        insert(context, 2).run();
                        store.open(2, "successor", "jdbc:lease/feed");
                    }))
                    .hasStackTraceContaining("TransactionManager");

            assertThat(orders()).containsExactly(1);
            assertThat(checkpoints(store)).isEmpty();
        });
    }

    static class Service {
        @LeaderOnly(onStandby = SKIP)
        public void store() {}
    }

    @Test
    void anEventWithoutAPositionFailsIfItsTermEndsAndItsCallIsSkipped(@TempDir Path directory) {
        Source source = new Source();
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(TestClock.class, TestClock::running)
                .withBean(Service.class)
                .withBean("orders", LeaderStream.class, () -> source)
                .withPropertyValues("lease.name=feed", "lease.file.path=" + directory, "lease.ttl=1h")
                .run(context -> {
                    Reading reading = source.reading(0);

                    assertThatThrownBy(() -> reading.handle(() -> {
                                context.getBean(TestClock.class).advance(Duration.ofHours(2));
                                CompletableFuture.runAsync(context.getBean(Service.class)::store)
                                        .join();
                            }))
                            .isInstanceOf(NotHolderException.class);
                });
    }

    @Test
    void aSilentRollbackDoesNotSkipTheEvent() {
        Source source = new Source();
        application(source).run(context -> {
            Reading reading = source.reading(0);
            TransactionTemplate inner = context.getBean(TransactionTemplate.class);

            assertThatThrownBy(() -> reading.handle("1", () -> inner.executeWithoutResult(it -> it.setRollbackOnly())))
                    .hasMessageContaining("rollback-only");

            assertThatThrownBy(() -> reading.handle("2", () -> {})).isInstanceOf(CancellationException.class);
            assertThat(checkpoints(context.getBean(StateStore.class))).isEmpty();
        });
    }

    @Test
    void aPositionInAnotherStoreIsWrittenAfterTheWork(@TempDir Path directory) {
        Source source = new Source();
        application(source).withPropertyValues("lease.state.path=" + directory).run(context -> {
            StateStore store = context.getBean(StateStore.class);
            CompletableFuture<Map<String, String>> beforeCommit = new CompletableFuture<>();

            source.reading(0)
                    .handle(
                            "1",
                            () -> TransactionSynchronizationManager.registerSynchronization(
                                    new TransactionSynchronization() {
                                        @Override
                                        public void beforeCompletion() {
                                            beforeCommit.complete(checkpoints(store));
                                        }
                                    }));

            assertThat(beforeCommit.join()).isEmpty();
            assertThat(checkpoints(store)).isEqualTo(Map.of("stream.orders", "1"));
        });
    }

    @Test
    void aTransactionThatIsNotSynchronizedCommitsBeforeThePosition() {
        Source source = new Source();
        application(source).run(context -> {
            context.getBean(JdbcTransactionManager.class)
                    .setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
            Reading reading = source.reading(0);
            reading.handle("1", insert(context, 1));

            assertThatThrownBy(() -> reading.handle(
                            "2",
                            () -> new JdbcTemplate(context.getBean(DataSource.class))
                                    .execute("call abort_session(session_id())")))
                    .isInstanceOf(RuntimeException.class);

            assertThat(checkpoints(context.getBean(StateStore.class))).isEqualTo(Map.of("stream.orders", "1"));
        });
    }

    @Test
    void aStateThatKnowsNoTransactionsGetsThePositionAfterTheWork() {
        Source source = new Source();
        application(source)
                .withBean(Transactions.class, () -> Transactions.NONE)
                .run(context -> {
                    Reading reading = source.reading(0);

                    assertThatThrownBy(() -> reading.handle(
                                    "1",
                                    () -> TransactionSynchronizationManager.registerSynchronization(
                                            new TransactionSynchronization() {
                                                @Override
                                                public void beforeCommit(boolean readOnly) {
                                                    throw new IllegalStateException("a flush fails");
                                                }
                                            })))
                            .hasMessage("a flush fails");

                    assertThat(checkpoints(context.getBean(StateStore.class))).isEmpty();
                });
    }

    @Transactional
    static class TransactionalSource implements LeaderStream {
        @Override
        public void read(Reading reading) {
            reading.handle("1", () -> {});
        }
    }

    @Test
    void aTransactionAroundTheWholeReadIsRefused(CapturedOutput log) {
        application().withBean(TransactionalSource.class).run(context -> {
            await().until(() -> log.toString().contains("Remove @Transactional from read()"));
            assertThat(checkpoints(context.getBean(StateStore.class))).isEmpty();
        });
    }

    @Test
    void aFailingStreamIsUnknownWhileItWaitsToReconnect() {
        Source source = new Source();
        application(source)
                .withPropertyValues("lease.renew-interval=10m", "lease.retry-delay=5m")
                .run(context -> {
                    HealthIndicator health = context.getBean("leaseHealthIndicator", HealthIndicator.class);
                    Reading reading = source.reading(0);
                    assertThat(Objects.requireNonNull(health.health()).getStatus())
                            .isEqualTo(Status.UP);

                    assertThatThrownBy(() -> reading.handle("1", insert(context, 1, 1)))
                            .hasMessageContaining("insert");

                    await().until(() ->
                            Objects.requireNonNull(health.health()).getStatus().equals(Status.UNKNOWN));
                    assertThat(listeners(context).startFailure()).contains("stream orders failed, attempt 1 of 5");
                    assertThat(listeners(context).startFailures()).isOne();
                    assertThat(orders()).isEmpty();
                });
    }

    @Test
    void afterRepeatedFailuresAnotherInstanceTakesOver(CapturedOutput output) {
        CompletableFuture<Boolean> broken = new CompletableFuture<>();
        Source healthy = new Source();
        application()
                .withBean("orders", LeaderStream.class, () -> reading -> {
                    broken.get();
                    throw new IllegalStateException("refused");
                })
                .withInitializer(Replica::restingAfterAnOffer)
                .run(failing -> {
                    await().until(failing.getBean(LeaderLease.class)::isHeld);
                    application(healthy).run(standby -> {
                        broken.complete(true);
                        awaitTakeover(standby);
                        assertThat(healthy.reading(0).epoch()).isEqualTo(2);
                        assertThat(listeners(failing).startFailures()).isGreaterThanOrEqualTo(5);
                        await().untilAsserted(
                                        () -> assertThat(output).contains("to other instances. Stream orders failed"));
                    });
                });
    }

    @Test
    void theSilenceTimeoutOfTheLeaseReplacesASilentConnection() {
        Source source = new Source();
        application(source)
                .withPropertyValues("lease.leases.feed.silence-timeout=10m")
                .run(context -> {
                    Reading silent = source.reading(0);
                    silent.keepAlive("7");

                    context.getBean(TestClock.class).advance(Duration.ofMinutes(10));

                    await().until(() -> !source.reading(0).equals(silent));
                    assertThat(source.reading(0).position()).contains("7");
                    assertThat(context.getBean(Streams.class).all().get(0).reconnects())
                            .isOne();
                    assertThat(listeners(context).startFailures()).isZero();
                });
    }

    @Test
    void anEventThatOutlastsTheSilenceTimeoutMakesTheHealthDown() {
        Source source = new Source();
        application(source)
                .withPropertyValues("lease.leases.feed.silence-timeout=10m")
                .run(context -> {
                    HealthIndicator health = context.getBean("leaseHealthIndicator", HealthIndicator.class);
                    Reading reading = source.reading(0);
                    await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STARTED);

                    reading.handle("1", () -> {
                        context.getBean(TestClock.class).advance(Duration.ofMinutes(10));
                        assertThat(health.health()).extracting("status").isEqualTo(Status.DOWN);
                    });
                });
    }

    @Test
    void aStreamResumesAfterARestartOfTheContext() {
        Source source = new Source();
        application(source).run(context -> {
            source.reading(0).handle("1", insert(context, 1));

            context.stop();
            await().until(() -> source.partitions().isEmpty());
            context.start();

            assertThat(source.reading(0).position()).contains("1");
        });
    }

    @Test
    void aLazyStreamRuns() {
        Source source = new Source();
        application(source)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withPropertyValues(PARTITIONS)
                .run(context -> {
                    source.reading(3).handle("1", insert(context, 1));
                    assertThat(orders()).containsExactly(1);
                });
    }

    @Test
    void eachPartitionHasAStreamAndAPositionThatMoveTogether() {
        Source first = new Source();
        Source second = new Source();
        Set<Integer> handled = ConcurrentHashMap.newKeySet();
        application(first)
                .withPropertyValues(PARTITIONS)
                .withBean(Partitions.Handler.class, () -> new Partitions.Handler() {
                    @Override
                    public void begin(Partition partition) {
                        handled.add(partition.number());
                    }
                })
                .run(one -> {
                    for (int partition = 0; partition < 4; partition++) {
                        first.reading(partition).handle("p" + partition, insert(one, partition));
                    }
                    application(second).withPropertyValues(PARTITIONS).run(two -> {
                        await().until(() -> second.partitions().size() == 2
                                && first.partitions().size() == 2);
                        assertThat(first.partitions()).doesNotContainAnyElementsOf(second.partitions());
                        for (int moved : second.partitions()) {
                            assertThat(second.reading(moved).position()).contains("p" + moved);
                        }
                    });
                    assertThat(handled).hasSize(4);
                });
    }

    @Test
    void aPartitionWhoseStreamKeepsFailingIsGivenUp() {
        Source others = new Source();
        application()
                .withPropertyValues(PARTITIONS)
                .withBean("orders", LeaderStream.class, () -> reading -> {
                    if (reading.partition() == 2) {
                        throw new IllegalStateException("refused");
                    }
                    others.read(reading);
                })
                .run(context -> {
                    List<PartitionProblem> problems =
                            await().until(context.getBean(Partitions.class)::problems, found -> !found.isEmpty());
                    assertThat(problems.get(0).partition()).isEqualTo(2);
                    assertThat(problems.get(0).kind()).isEqualTo(PartitionProblem.Kind.WORK_FAILS);
                    assertThat(problems.get(0).description()).contains("stream orders, partition 2 failed");
                    others.reading(1).handle("1", insert(context, 1));
                });
    }

    @LeaderOnly("b")
    static class OnClass extends Source {}

    static class OnMethod extends Source {
        @Override
        @LeaderOnly("b")
        public void read(Reading reading) throws Exception {
            super.read(reading);
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class OnFactories {
        @Bean
        @LeaderOnly("b")
        LeaderStream annotated() {
            return new Source();
        }

        @Bean
        @Qualifier("b")
        LeaderStream qualified() {
            return new Source();
        }
    }

    @Test
    void withSeveralLeasesAStreamNamesItsOwn() {
        application(new Source())
                .withPropertyValues(TWO_LEASES)
                .withPropertyValues("lease.leases.a.listeners=orders")
                .withBean("onClass", OnClass.class)
                .withBean("onMethod", OnMethod.class)
                .withUserConfiguration(OnFactories.class)
                .run(context -> {
                    LeaderLifecycle a = context.getBean("leasehold.a.leaderLifecycle", LeaderLifecycle.class);
                    LeaderLifecycle b = context.getBean("leasehold.b.leaderLifecycle", LeaderLifecycle.class);
                    await().until(() -> a.listeners().running().equals(List.of("orders")));
                    await().until(() ->
                            b.listeners().running().equals(List.of("annotated", "onClass", "onMethod", "qualified")));
                    context.getBean(OnMethod.class).reading(0).keepAlive();
                    assertThat(b.listeners().inFlight()).isZero();
                });
    }

    @Test
    void aStreamThatNamesNoneOfSeveralLeasesFailsTheStart() {
        application(new Source())
                .withPropertyValues(TWO_LEASES)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining(
                                "The stream 'orders' names no single lease, and the leases are [a, b]"));
    }

    @Test
    void aLeaseWithoutAStateFailsTheStart() {
        application(new Source())
                .withPropertyValues("lease.state.store=none")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("keeps its position in the state"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"300", "-1s", "400d"})
    void aWrongSilenceTimeoutFailsTheStart(String timeout) {
        application(new Source())
                .withPropertyValues("lease.silence-timeout=" + timeout)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("lease.silence-timeout, set to '" + timeout + "'"));
    }

    @Test
    void severalTransactionManagersWithoutAPrimaryOneFailTheStart() {
        DataSource database = new DriverManagerDataSource(url);
        application(new Source())
                .withBean("x", PlatformTransactionManager.class, () -> new JdbcTransactionManager(database))
                .withBean("y", PlatformTransactionManager.class, () -> new JdbcTransactionManager(database))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("needs one transaction manager, and there are [x, y]"));
    }

    @Test
    void aStreamInAChildContextFailsTheStart() {
        application()
                .run(parent -> application(new Source())
                        .withParent(parent)
                        .run(child -> assertThat(child)
                                .getFailure()
                                .hasStackTraceContaining("The stream 'orders' is in a child context")));
    }

    @Test
    void aStreamWithoutALeaseIsReported(CapturedOutput log) {
        new SpringApplicationBuilder(Source.class)
                .web(WebApplicationType.NONE)
                .properties("lease.enabled=false")
                .run()
                .close();

        assertThat(log).contains("don't run, because their application context has no lease");
    }
}
