package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Step;
import io.leasehold.spring.internal.job.JobCluster.Work;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.batch.core.configuration.annotation.EnableBatchProcessing;
import org.springframework.batch.core.configuration.annotation.EnableJdbcJobRepository;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParametersBuilder;
import org.springframework.batch.core.launch.JobExecutionAlreadyRunningException;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.support.AbstractItemCountingItemStreamItemReader;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;

/** The recipe for Spring Batch, with a job of three chunks and a JDBC job repository. */
@NullMarked
@Tag("slow")
class NightlyImportTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class WithoutRecovery {
        private final JobOperator operator;
        private final Job job;

        WithoutRecovery(JobOperator operator, Job job) {
            this.operator = operator;
            this.job = job;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        void launch() throws JobExecutionException {
            String time = ScheduledTime.current().orElseThrow().toString();
            operator.start(
                    job, new JobParametersBuilder().addString("time", time).toJobParameters());
        }
    }

    static class Numbers extends AbstractItemCountingItemStreamItemReader<Integer> {
        Numbers() {
            setName("numbers");
        }

        @Override
        protected @Nullable Integer doRead() {
            return getCurrentItemCount() <= 3 ? getCurrentItemCount() : null;
        }

        @Override
        protected void doOpen() {}

        @Override
        protected void doClose() {}
    }

    @EnableBatchProcessing
    @EnableJdbcJobRepository
    static class Batch {
        @Bean
        Job importJob(
                JobRepository repository, PlatformTransactionManager transactions, DataSource database, Work work) {
            return new JobBuilder("import", repository)
                    .start(new StepBuilder("copy", repository)
                            .<Integer, Integer>chunk(1)
                            .transactionManager(transactions)
                            .reader(new Numbers())
                            .writer(chunk -> {
                                new JdbcTemplate(database)
                                        .update(
                                                "insert into items values (?)",
                                                chunk.getItems().get(0));
                                work.run();
                            })
                            .build())
                    .build();
        }
    }

    private Instance first(Class<?> launcher) {
        Instance leader = cluster.lead("01 01:00", launcher, Batch.class);
        DataSource database = leader.context().getBean(DataSource.class);
        new ResourceDatabasePopulator(new ClassPathResource("org/springframework/batch/core/schema-h2.sql"))
                .execute(database);
        new JdbcTemplate(database).execute("create table items (number int)");
        return leader;
    }

    private void inSecondChunk(Step step) {
        cluster.inEachRun(() -> cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            step.run();
        }));
    }

    private List<String> executions() {
        return cluster.jdbc()
                .query(
                        "select status from batch_job_execution order by job_execution_id",
                        (row, number) -> row.getString(1));
    }

    private List<Integer> items() {
        return cluster.jdbc().query("select number from items order by number", (row, number) -> row.getInt(1));
    }

    /** The first leader stands still in its second chunk while its successor takes over and launches the job. */
    private Instance takeOverDuringAChunk(Class<?> launcher) {
        Instance old = first(launcher);
        CompletableFuture<Instance> next = new CompletableFuture<>();
        inSecondChunk(() -> {
            cluster.expireLease();
            next.completeAsync(
                            () -> cluster.lead("01 02:01", launcher, Batch.class)
                                    .runUntil("01 03:00"),
                            task -> new Thread(task).start())
                    .join();
        });
        old.runUntil("01 02:00");
        return next.join();
    }

    @Test
    void withoutTheRecipeAnExecutionThatOutlivesItsTermBlocksTheLaunch() {
        Instance next = takeOverDuringAChunk(WithoutRecovery.class);

        assertThat(executions()).containsExactly("STARTED");
        assertThat(next.scheduler().failures())
                .singleElement()
                .extracting(Throwable::getCause)
                .isInstanceOf(JobExecutionAlreadyRunningException.class);
        assertThat(items()).containsExactly(1);
    }

    /** With the state in another store, only Spring Batch's optimistic locking stops the old leader. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theNextLeaderContinuesAfterTheLastChunkAndTheOldOneCommitsNoMore(boolean fenced, @TempDir Path directory) {
        if (!fenced) {
            cluster.set("lease.state.path=" + directory);
        }

        Instance next = takeOverDuringAChunk(NightlyImport.class);

        assertThat(executions()).containsExactly(fenced ? "FAILED" : "UNKNOWN", "COMPLETED");
        assertThat(items()).containsExactly(1, 2, 3);
        assertThat(next.job().successes()).isOne();
    }

    @Test
    void aFailedExecutionIsAFailedRunThatTheNextLeaderContinues() {
        Instance leader = first(NightlyImport.class);
        inSecondChunk(() -> {
            throw new IllegalStateException("The item is invalid");
        });
        assertThat(leader.runUntil("01 02:00").job().lastRunFailed()).isTrue();
        leader.stop();

        cluster.lead("01 03:00", NightlyImport.class, Batch.class).runUntil("01 03:00");

        assertThat(items()).containsExactly(1, 2, 3);
    }

    @Test
    void aCompletedExecutionWhoseRunWasNotRecordedIsNotRepeated() {
        Instance leader = first(NightlyImport.class);
        cluster.jdbc().execute("create table state_before as select * from lease_state");
        leader.runUntil("01 02:00").stop();
        cluster.expireLease();
        cluster.jdbc().execute("delete from lease_state; insert into lease_state select * from state_before");

        Instance next =
                cluster.lead("01 03:00", NightlyImport.class, Batch.class).runUntil("01 03:00");

        assertThat(executions()).containsExactly("COMPLETED");
        assertThat(next.job().successes()).isOne();
    }
}
