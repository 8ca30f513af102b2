package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseCounts;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.batch.core.configuration.annotation.EnableBatchProcessing;
import org.springframework.batch.core.configuration.annotation.EnableJdbcJobRepository;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParameters;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.repeat.RepeatStatus;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** Jobs at repeatable read and serializable on PostgreSQL, while other work of the lease commits checkpoints. */
@NullMarked
class JobsAtSnapshotIsolationTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private final String url = Database.POSTGRESQL.create();
    private final DataSource database = new DriverManagerDataSource(url);
    private final JdbcTemplate jdbc = new JdbcTemplate(database);

    static class Nightly {
        private final Work work;

        Nightly(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Transactional(isolation = Isolation.REPEATABLE_READ)
        public void run() throws Exception {
            work.run();
        }
    }

    static class ExactlyOnce {
        private final Work work;

        ExactlyOnce(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Transactional(
                isolation = Isolation.REPEATABLE_READ,
                noRollbackFor = Exception.class,
                rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Launcher {
        private final JobOperator operator;
        private final Job job;

        Launcher(JobOperator operator, Job job) {
            this.operator = operator;
            this.job = job;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        void launch() throws JobExecutionException {
            operator.start(job, new JobParameters());
        }
    }

    @EnableBatchProcessing
    @EnableJdbcJobRepository
    static class Batch {
        @Bean
        Job importJob(JobRepository repository, PlatformTransactionManager transactions) {
            return new JobBuilder("import", repository)
                    .start(new StepBuilder("copy", repository)
                            .tasklet((contribution, context) -> RepeatStatus.FINISHED, transactions)
                            .build())
                    .build();
        }
    }

    JobsAtSnapshotIsolationTest() throws SQLException {
        jdbc.execute("create table runs (time varchar(40))");
        cluster.set("spring.datasource.url=" + url);
    }

    private static void commitOnAnotherThread(Instance leader) {
        CompletableFuture.runAsync(
                        () -> leader.lease()
                                .state()
                                .commit("position", UUID.randomUUID().toString()),
                        task -> new Thread(task).start())
                .join();
    }

    private List<String> runs() {
        return jdbc.query("select time from runs", (row, number) -> row.getString(1));
    }

    @Test
    void aJobCommitsAndIsRecorded() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        cluster.inEachRun(() -> commitOnAnotherThread(leader));

        leader.runUntil("02 03:00");

        assertThat(runs()).hasSize(2);
        assertThat(leader.job().successes()).isEqualTo(2);
        assertThat(leader.lease().counts().commits().get(LeaseCounts.CommitOutcome.UNKNOWN))
                .isZero();
        leader.stop();
        // This instance's clock is behind, so only the record keeps it from repeating the run.
        cluster.lead("02 01:59", Nightly.class).runUntil("02 03:00");
        assertThat(runs()).hasSize(2);
    }

    /** Without the abort, only the fence can stop the transaction. */
    @Test
    void aJobThatHasBeenReplacedCommitsNothing() {
        cluster.set("lease.jdbc.abort-stale-transactions=false");
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        cluster.inEachRun(() -> {
            commitOnAnotherThread(leader);
            leader.context().getBean(StateStore.class).open(2, "successor", "jdbc:lease/jobs");
        });

        leader.runUntil("01 02:00");

        assertThat(leader.scheduler().failures()).singleElement().isInstanceOf(StateFenceException.class);
        assertThat(runs()).isEmpty();
    }

    @Test
    void aJobWithCatchUpCommitsOnlyTogetherWithItsRecord() {
        Instance leader = cluster.lead("01 01:00", ExactlyOnce.class);
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            commitOnAnotherThread(leader);
        });

        leader.runUntil("01 03:00");

        assertThat(leader.scheduler().failures()).singleElement().asString().contains("a lease of its own");
        assertThat(cluster.attempts()).hasSize(2);
        assertThat(runs()).hasSize(1);
    }

    /** A table of an earlier release has no index on the epoch until {@code initialize-schema} adds it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void springBatchLaunchesItsJob(boolean upgraded) {
        new ResourceDatabasePopulator(new ClassPathResource("org/springframework/batch/core/schema-postgresql.sql"))
                .execute(database);
        if (upgraded) {
            new ResourceDatabasePopulator(new ClassPathResource("io/leasehold/jdbc/schema-postgresql.sql"))
                    .execute(database);
            jdbc.execute("alter table lease_state drop constraint lease_state_name_epoch_key");
        }
        Instance leader = cluster.lead("01 01:00", Launcher.class, Batch.class);
        ConfigurableTransactionManager manager = leader.context().getBean(ConfigurableTransactionManager.class);
        // The first listener, because the starter's locks the state.
        List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
        listeners.add(0, new TransactionExecutionListener() {
            @Override
            public void beforeCommit(TransactionExecution transaction) {
                commitOnAnotherThread(leader);
            }
        });
        manager.setTransactionExecutionListeners(listeners);

        leader.runUntil("01 02:00");

        assertThat(leader.scheduler().failures()).isEmpty();
        assertThat(jdbc.queryForList("select status from batch_job_execution", String.class))
                .containsExactly("COMPLETED");
    }
}
