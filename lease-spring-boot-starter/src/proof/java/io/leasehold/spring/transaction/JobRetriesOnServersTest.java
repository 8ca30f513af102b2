package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** The server ends the pooled connection of a job, as it does when it restarts. Each driver reports that differently. */
@NullMarked
class JobRetriesOnServersTest {
    static class Nightly {
        private final Work work;

        Nightly(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "POSTGRESQL, true",
        "POSTGRESQL, false",
        "MARIADB, true",
        "MARIADB, false",
        "MYSQL, true",
        "MYSQL, false"
    })
    void aRunThatLosesItsConnectionCommitsOnceInTheSameTerm(Database server, boolean inStatement) throws Exception {
        String url = server.create();
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        admin.execute("create table runs (time varchar(40))");
        boolean isPostgres = server == Database.POSTGRESQL;
        try (JobCluster cluster = new JobCluster()) {
            cluster.set("spring.datasource.url=" + url);
            Instance leader = cluster.lead("01 01:00", Nightly.class);
            JdbcTemplate job = new JdbcTemplate(leader.context().getBean(DataSource.class));
            cluster.inEachRun(() -> {
                cluster.inEachRun(() -> {});
                Long id = job.queryForObject(
                        isPostgres ? "select pg_backend_pid()" : "select connection_id()", Long.class);
                admin.execute(isPostgres ? "select pg_terminate_backend(" + id + ", 60000)" : "kill " + id);
                if (inStatement) {
                    job.execute("select 1");
                }
            });

            leader.runUntil("02 01:00");

            assertThat(cluster.attempts()).hasSize(2);
            assertThat(admin.queryForList("select time from runs", String.class))
                    .containsExactly("2030-06-01T02:00:00Z");
            assertThat(leader.lease().requireEpoch()).isOne();
        }
    }
}
