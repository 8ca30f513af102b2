package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.support.BootModules;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A leader gets SIGTERM while its jobs run, and a standby is waiting. Both are real processes, on PostgreSQL. */
@Tag("full")
class TerminatedLeaderTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final String url = PostgresServer.url() + "?user=postgres";
    private final JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url));

    private long runs() {
        return jdbc.sql("select case when is_called then last_value else 0 end from long_job_runs")
                .query(Long.class)
                .single();
    }

    @Test
    void jobsThatOutlastTheTtlRunOnceAndFinishBeforeTheStandbyLeads(@TempDir Path directory) throws Exception {
        String[] options = {
            "--spring.lifecycle.timeout-per-shutdown-phase=5m",
            "--lease.renew-interval=5s",
            "--" + BootModules.only("jdbc", "transaction")
        };
        try (StoringProcesses run =
                new StoringProcesses("long-jobs", LongJobProgram.class, List.of(), url, directory)) {
            run.useTtl(Duration.ofSeconds(15));
            run.execute("create sequence long_job_runs");
            run.execute("create table long_jobs (job text not null, epoch bigint not null)");
            run.start(options);
            await().atMost(PATIENCE).until(() -> runs() == 2);
            run.start(options);
            await().atMost(PATIENCE).until(() -> run.log(1).contains("on standby"));

            run.terminate(0);

            await().atMost(PATIENCE).until(() -> run.log(1).contains("leads with epoch 2"));
            assertThat(runs()).as(() -> run.log(0)).isEqualTo(2);
            assertThat(jdbc.sql("select job || ' ' || epoch from long_jobs")
                            .query(String.class)
                            .list())
                    .containsExactlyInAnyOrder("plain 1", "transactional 1");
            assertThat(jdbc.sql("select terms from lease where name = 'long-jobs'")
                            .query(String.class)
                            .single())
                    .contains("shut down");
        }
    }
}
