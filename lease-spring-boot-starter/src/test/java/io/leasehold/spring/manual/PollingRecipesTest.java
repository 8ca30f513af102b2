package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.manual.TenantReports.Schedule;
import io.leasehold.spring.support.ManualScheduler;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

/** The recipes for a backfill, for schedules from a table and for an admin's trigger. {@code JobRecipesTest} adds real faults. */
@Tag("slow")
class PollingRecipesTest {
    private static final String NEW_YEAR = "0 0 0 1 1 *";
    private static final OffsetDateTime PAST = OffsetDateTime.parse("2020-01-01T00:00Z");
    private static final OffsetDateTime FUTURE = OffsetDateTime.parse("2999-01-01T00:00Z");

    private final JobCluster cluster = new JobCluster();

    PollingRecipesTest() {
        cluster.jdbc().execute(Manual.page("job-recipes.md").code("sql", "report_schedule"));
        cluster.jdbc().execute("create table done (name varchar(100))");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void aBackfillContinuesInTheSameTermAfterAnExceptionAndInTheNextAfterACrash() {
        cluster.jdbc().execute("create table orders as select x as id from system_range(1, 1200)");
        cluster.inEachRun(() -> {
            if (cluster.attempts().size() == 700) {
                throw new IllegalStateException("The index is unavailable");
            }
        });
        Instance leader = cluster.lead("01 00:00", IndexBackfill.class, Beans.class);

        leader.runUntil("01 00:00:02");
        assertThat(done()).hasSize(1000);
        cluster.killInRun(leader, "01 00:00:03");
        assertThat(done()).hasSize(1000);
        cluster.lead("01 00:01", IndexBackfill.class, Beans.class).runUntil("01 00:01:05");

        assertThat(done())
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, 1200).mapToObj(String::valueOf).toList());
    }

    @Test
    void aTenantThatAlwaysFailsIsPostponedAndStopsNoOther() {
        add("first", NEW_YEAR, PAST);
        add("failing", NEW_YEAR, PAST.plusDays(1));
        add("invalid", "daily", PAST.plusDays(2));
        add("last", NEW_YEAR, PAST.plusDays(3));
        add("later", NEW_YEAR, FUTURE);

        start().awaitLeading().runUntil("01 00:00:05");

        assertThat(done()).containsExactly("first", "last");
        assertThat(cluster.attempts()).hasSize(3);
        OffsetDateTime now = OffsetDateTime.now(ZoneOffset.UTC);
        assertThat(nextRun("failing")).isBetween(now, now.plusMinutes(5));
        assertThat(nextRun("last").toInstant()).asString().endsWith("-12-31T23:00:00Z");
    }

    @Test
    void aReplacedLeaderNeitherStoresNorPostponesARun() {
        add("first", NEW_YEAR, FUTURE);
        Instance leader = start().awaitLeading().runUntil("01 00:00:01");
        assertThat(request(leader, "first")).isEqualTo(202);

        cluster.killInRun(leader, "01 00:00:02");
        assertThat(done()).isEmpty();
        start().awaitLeading().runUntil("01 00:00:05");

        assertThat(done()).containsExactly("first");
    }

    @Test
    void aRequestOnAStandbyRunsOnTheLeaderEvenIfItArrivesDuringThatTenantsRun() {
        add("first", NEW_YEAR, FUTURE);
        Instance leader = start().awaitLeading();
        Instance standby = start();
        cluster.inEachRun(() -> {
            if (cluster.attempts().size() == 1) {
                // Another thread, so that the request isn't part of the run's transaction.
                CompletableFuture.runAsync(() -> request(standby, "first")).join();
            }
        });

        assertThat(request(standby, "first")).isEqualTo(202);
        assertThat(request(standby, "unknown")).isEqualTo(404);
        standby.runUntil("01 00:00:05");
        assertThat(done()).isEmpty();
        leader.runUntil("01 00:00:05");

        assertThat(done()).containsExactly("first", "first");
    }

    @ParameterizedTest
    @CsvSource({
        "2030-06-01T12:00Z, 2030-06-02T02:30+02:00",
        // The clocks skip 02:30.
        "2030-03-30T12:00Z, 2030-03-31T03:30+02:00",
        "2030-03-31T03:30+02:00, 2030-04-01T02:30+02:00",
        // The clocks repeat 02:30.
        "2030-10-26T12:00Z, 2030-10-27T02:30+01:00",
        "2030-10-27T02:10+01:00, 2030-10-27T02:30+01:00",
        "2030-10-27T02:30+01:00, 2030-10-28T02:30+01:00"
    })
    void aDailyTimeIsDueOnceEachDayInItsZone(OffsetDateTime now, OffsetDateTime next) {
        assertThat(new Schedule("first", "0 30 2 * * *", "Europe/Berlin", PAST).after(now))
                .isEqualTo(next);
    }

    private Instance start() {
        return cluster.start(
                new ManualScheduler(JobCluster.at("01 00:00")), TenantReports.class, ReportRequests.class, Beans.class);
    }

    private static int request(Instance instance, String tenant) {
        try {
            return MockMvcBuilders.standaloneSetup(instance.context().getBean(ReportRequests.class))
                    .build()
                    .perform(post("/admin/reports/" + tenant))
                    .andReturn()
                    .getResponse()
                    .getStatus();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private void add(String tenant, String cron, OffsetDateTime next) {
        cluster.jdbc().update("insert into report_schedule values (?, ?, 'Europe/Berlin', ?)", tenant, cron, next);
    }

    private OffsetDateTime nextRun(String tenant) {
        return JdbcClient.create(cluster.jdbc())
                .sql("select next_run from report_schedule where tenant = ?")
                .param(tenant)
                .query(OffsetDateTime.class)
                .single();
    }

    private List<String> done() {
        return cluster.jdbc().query("select name from done order by name", (row, number) -> row.getString(1));
    }

    static class Beans {
        @Bean
        JdbcClient jdbc(DataSource database) {
            return JdbcClient.create(database);
        }

        @Bean
        OrderIndex index(JdbcClient jdbc, JobCluster.Work work) {
            return order -> store(jdbc, work, String.valueOf(order));
        }

        @Bean
        TenantMailer mailer(JdbcClient jdbc, JobCluster.Work work) {
            return tenant -> store(jdbc, work, tenant);
        }

        private static void store(JdbcClient jdbc, JobCluster.Work work, String name) {
            jdbc.sql("insert into done values (?)").param(name).update();
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
            if (name.equals("failing")) {
                throw new IllegalStateException("The tenant has no address");
            }
        }
    }
}
