package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

class PartitionedLeaseTest {
    @TempDir
    Path directory;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.leases.feeds.partitions=6");

    /** Which partitions the application works on. */
    static final class Feeds implements Partitions.Handler {
        final Set<Integer> open = ConcurrentHashMap.newKeySet();

        @Override
        public void begin(Partition partition) {
            open.add(partition.number());
        }

        @Override
        public void end(Partition partition) {
            open.remove(partition.number());
        }
    }

    @Test
    void theHandlerOfTheApplicationWorksOnThePartitionsUntilTheContextCloses() {
        Feeds feeds = new Feeds();
        runner.withPropertyValues("lease.file.path=" + directory)
                .withBean(Feeds.class, () -> feeds)
                .withBean(MeterRegistry.class, SimpleMeterRegistry::new)
                .run(context -> {
                    await().until(() -> feeds.open.size() == 6);
                    assertThat(context).doesNotHaveBean(LeaderLease.class);
                    assertThat(directory.resolve("feeds-0/state")).isDirectory();

                    MeterRegistry registry = context.getBean(MeterRegistry.class);
                    context.getBean("leaseMetrics", MeterBinder.class).bindTo(registry);
                    await().until(() -> held(registry) == 6);
                    assertThat(context.getBean("partitionsHealthIndicator", HealthIndicator.class)
                                    .health())
                            .extracting("status")
                            .isEqualTo(Status.UP);
                });
        assertThat(feeds.open).isEmpty();
    }

    private static double held(MeterRegistry registry) {
        return registry.get("lease.partitions.held")
                .tag("name", "feeds")
                .gauge()
                .value();
    }

    private interface DatabaseWork {
        void with(Partitions partitions, JdbcTemplate jdbc, TransactionTemplate transaction);
    }

    private ApplicationContextRunner runnerWithDatabase() {
        return runner.withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.ttl=1h",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    /** All partitions are here, and so is a table for rows. */
    private void withDatabase(DatabaseWork work, String... properties) {
        runnerWithDatabase().withPropertyValues(properties).run(context -> {
            Partitions partitions = context.getBean(Partitions.class);
            await().until(() -> partitions.held().size() == 6);
            JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            jdbc.execute("create table work (id int)");
            work.with(partitions, jdbc, new TransactionTemplate(context.getBean(PlatformTransactionManager.class)));
        });
    }

    /** Opens the state that has a partition's checkpoints, as its next owner does before it begins. */
    private static void takeOver(StateStore member, int partition) {
        StateStore record = member.partition(partition).orElseThrow();
        record.open(
                record.head().epoch() + 1,
                "successor",
                Objects.requireNonNull(record.head().leaseId()));
    }

    @Test
    void aTransactionOfAnInstanceThatHasLostItsPartitionsIsRolledBack() {
        withDatabase((partitions, jdbc, transaction) -> {
            StateStore states = new JdbcStores(
                            Objects.requireNonNull(jdbc.getDataSource()), JdbcStores.Options.DEFAULTS)
                    .state("feeds-0");
            assertThatThrownBy(() -> partitions.forEach(
                            "work",
                            partition -> transaction.executeWithoutResult(status -> {
                                jdbc.update("insert into work values (?)", partition.number());
                                takeOver(states, partition.number());
                            })))
                    .isInstanceOf(StateFenceException.class);
            assertThat(jdbc.queryForList("select id from work", Integer.class)).isEmpty();
        });
    }

    /** Is replaced during its first transaction, and writes the row 2 when it stops. */
    static final class ReplacedHandler implements Partitions.Handler {
        final CompletableFuture<Throwable> failure = new CompletableFuture<>();
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transaction;
        private final StateStore states;

        ReplacedHandler(DataSource database, TransactionTemplate transaction, StateStore states) {
            this.jdbc = new JdbcTemplate(database);
            this.transaction = transaction;
            this.states = states;
            jdbc.execute("create table work (id int)");
        }

        @Override
        public void begin(Partition partition) {
            if (!failure.isDone()) {
                failure.complete(catchThrowable(() -> transaction.executeWithoutResult(status -> {
                    jdbc.update("insert into work values (1)");
                    takeOver(states, partition.number());
                })));
            }
        }

        @Override
        public void end(Partition partition) {
            transaction.executeWithoutResult(status -> jdbc.update("insert into work values (2)"));
        }

        List<Integer> rows() {
            return jdbc.queryForList("select id from work", Integer.class);
        }
    }

    @Test
    void aHandlerIsFencedWhenItBeginsAndCanStillCleanUpWhenItEnds() {
        runnerWithDatabase()
                .withPropertyValues("lease.leases.feeds.partitions=1")
                .withBean(ReplacedHandler.class)
                .run(context -> {
                    ReplacedHandler handler = context.getBean(ReplacedHandler.class);

                    assertThat(handler.failure.join()).isInstanceOf(StateFenceException.class);
                    await().untilAsserted(() -> assertThat(handler.rows()).containsOnly(2));
                });
    }

    @Test
    void aCheckpointOfAPartitionIsCommittedWithTheTransaction() {
        withDatabase((partitions, jdbc, transaction) -> {
            partitions.forEach(
                    "work",
                    partition -> transaction.executeWithoutResult(status -> {
                        jdbc.update("insert into work values (?)", partition.number());
                        partition.state().commit("position", "1");
                        if (partition.number() % 2 == 1) {
                            status.setRollbackOnly();
                        }
                    }));

            assertThat(jdbc.queryForList("select id from work order by id", Integer.class))
                    .containsExactly(0, 2, 4);
            partitions.forEach(
                    "work",
                    partition -> assertThat(partition.state().get("position"))
                            .as("%s", partition)
                            .isEqualTo(partition.number() % 2 == 0 ? Optional.of("1") : Optional.empty()));
            Partition first = partitions.held().get(0);
            partitions.close();
            assertThatThrownBy(() -> transaction.executeWithoutResult(
                            status -> first.state().commit("position", "2")))
                    .isInstanceOf(NotHolderException.class);
        });
    }

    @Test
    void aLeaseWhoseNameNeedsBracketsHasItsPartitions() {
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.store=none", "lease.leases[feeds.eu].partitions=3")
                .run(context -> assertThat(context).hasSingleBean(Partitions.class));
    }

    static class Poller {
        @LeaderOnly(onStandby = SKIP)
        public void poll() {}
    }

    @Test
    void leaderOnlyWorkIsRefusedIfAllLeasesHavePartitions() {
        ApplicationContextRunner partitioned = runner.withPropertyValues("lease.store=none");
        Map<String, String> refusals = Map.of(
                "lease.listeners=prices", "lease.listeners is set",
                "lease.leases.feeds.listeners=prices", "lease.leases.feeds.listeners is set");
        refusals.forEach((property, message) -> partitioned
                .withPropertyValues(property)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining(message)));
        partitioned
                .withBean(Poller.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .cause()
                        .hasMessageContaining("poll needs a leader, and a lease with partitions has none"));
    }

    @Test
    void aHandlerOfOtherPartitionsIsNotCalled() {
        Feeds feeds = new Feeds();
        runner.withPropertyValues("lease.store=none", "lease.leases.outbox.partitions=9")
                .withBean(
                        "handler",
                        Feeds.class,
                        () -> feeds,
                        definition -> ((AbstractBeanDefinition) definition)
                                .addQualifier(new AutowireCandidateQualifier(Qualifier.class, "feeds")))
                .run(context -> {
                    Partitions outbox = context.getBean("leasehold.outbox.partitions", Partitions.class);
                    await().until(() -> outbox.held().size() == 9 && feeds.open.size() == 6);
                });
    }

    @Test
    void aLeaseWithTheNameOfAPartOfAnotherIsRefused() {
        runner.withPropertyValues("lease.store=none", "lease.leases.feeds-1.ttl=30s")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("The lease name 'feeds-1' is reserved"));
    }

    @Test
    void aDirectoryThatCannotBeUsedEndsTheStart() {
        runner.withPropertyValues("lease.file.path=" + directory.resolve("missing/too"))
                .run(context -> assertThat(context).hasFailed());
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aSingleInstanceWarnsOnceThatItsCheckpointsAreInMemory(CapturedOutput output) {
        runner.withPropertyValues("lease.store=none").run(context -> {
            await().until(() -> context.getBean(Partitions.class).held().size() == 6);
            assertThat(output).containsOnlyOnce("its state is kept in memory");
        });
    }

    @Test
    void aSingleInstanceHasAllPartitions() {
        runner.withPropertyValues("lease.store=none").run(context -> {
            Partitions partitions = context.getBean(Partitions.class);
            await().until(() -> partitions.held().size() == 6);
        });
    }
}
