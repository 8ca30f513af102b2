package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.manual.RecipeProcesses.Source;
import io.leasehold.spring.manual.RecipeProcesses.Term;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.util.StringUtils;

/** The recipes for jobs on database servers, in several JVMs, through a kill and a freeze. */
class JobRecipesTest {
    private static final String YEARLY = "0 0 0 1 7 *";
    private static final String FAILING = "failing";
    private static final String FREQUENT = "frequent";

    private final String url = Database.POSTGRESQL.create();
    private final JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url));
    private final Path directory;

    JobRecipesTest(@TempDir Path directory) throws SQLException {
        this.directory = directory;
        jdbc.sql(Manual.page("job-recipes.md").code("sql", "outbox")).update();
    }

    @Test
    @Tag("processes")
    @Tag("full")
    void anOutboxSendsEachRowOnceEvenIfIdsCommitOutOfOrder() throws Exception {
        try (RecipeProcesses run = new RecipeProcesses(OutboxProgram.class, url, directory, this::addToOutbox);
                Connection slow = DriverManager.getConnection(url);
                Statement insert = slow.createStatement()) {
            slow.setAutoCommit(false);
            insert.execute("insert into outbox (text) values ('-1')");

            killAndFreeze(run);
            slow.commit();

            run.await(() -> run.count("select count(*) from outbox") == 0);
            assertThat(run.stored()).contains(-1L).containsAll(run.sent()).doesNotHaveDuplicates();
            run.assertOnlyLeadersHaveStored();
        }
    }

    @Test
    void theCommitWakesTheRelay() {
        List<String> sent = new CopyOnWriteArrayList<>();
        Applications.withTransactions()
                .withPropertyValues("spring.datasource.url=" + url)
                .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always")
                .withBean(Mailer.class, () -> sent::add)
                .withUserConfiguration(Outbox.class, OutboxRelay.class)
                .run(context -> {
                    await().until(() ->
                            context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);

                    context.getBean(Outbox.class).add("tea");

                    await().until(() -> Applications.column(context, "select id from outbox", Long.class)
                            .isEmpty());
                    assertThat(sent).containsExactly("tea");
                });
    }

    @ParameterizedTest
    @EnumSource(mode = EXCLUDE, names = "H2")
    @Tag("processes")
    @Tag("full")
    void aBackfillAddsEachOrderOnce(Database database) throws Exception {
        String shop = database.create();
        JdbcClient orders = JdbcClient.create(new DriverManagerDataSource(shop));
        orders.sql("create table orders (id bigint primary key)").update();
        Source source = (first, last) -> orders.sql(LongStream.rangeClosed(first, last)
                        .mapToObj(id -> "(" + id + ")")
                        .collect(Collectors.joining(",", "insert into orders values ", "")))
                .update();
        try (RecipeProcesses run = new RecipeProcesses(BackfillProgram.class, shop, directory, source)) {
            run.send(2000);

            killAndFreeze(run, "--fail-once-at=10,700,1300");

            run.assertNothingIsLost();
            assertThat(run.stored()).doesNotHaveDuplicates();
            run.assertOnlyLeadersHaveStored();
        }
    }

    /** A tenant's name is a number. An odd one is due, and an even one is requested. */
    @ParameterizedTest
    @EnumSource(mode = EXCLUDE, names = "H2")
    @Tag("processes")
    @Tag("full")
    void eachDueOrRequestedReportIsSentOnceBesideATenantThatAlwaysFails(Database database) throws Exception {
        String shop = database.create();
        JdbcClient schedules = createSchedules(database, shop);
        addTenant(schedules, FAILING, YEARLY, -1);
        addTenant(schedules, FREQUENT, "* * * * * *", -1);
        ReportRequests admin = new ReportRequests(schedules);
        Source source = (first, last) -> {
            for (long tenant = first; tenant <= last; tenant++) {
                addTenant(schedules, String.valueOf(tenant), YEARLY, tenant % 2 == 0 ? 1 : -1);
                if (tenant % 2 == 0) {
                    admin.request(String.valueOf(tenant));
                }
            }
        };
        try (RecipeProcesses run = new RecipeProcesses(ReportsProgram.class, shop, directory, source)) {
            run.send(200);

            killAndFreeze(run);

            run.await(() -> run.stored().containsAll(run.sent()));
            run.await(() -> run.count("select count(*) from numbers where number < 0") > 2);
            assertThat(run.stored()).doesNotContain(Long.MIN_VALUE).doesNotHaveDuplicates();
            run.assertOnlyLeadersHaveStored();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EXCLUDE, names = "H2")
    void aRequestDuringTheTenantsRunCausesAnotherRun(Database database) throws SQLException {
        String shop = database.create();
        JdbcClient schedules = createSchedules(database, shop);
        addTenant(schedules, "first", YEARLY, -1);
        schedules.sql("create table sent (tenant varchar(100))").update();
        AtomicBoolean isFirstRun = new AtomicBoolean(true);
        Applications.withTransactions()
                .withPropertyValues("spring.datasource.url=" + shop)
                .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always")
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(TenantMailer.class, () -> tenant -> {
                            context.getBean(JdbcClient.class)
                                    .sql("insert into sent values (?)")
                                    .param(tenant)
                                    .update();
                            if (isFirstRun.getAndSet(false)) {
                                new ReportRequests(schedules).request(tenant);
                            }
                        }))
                .withUserConfiguration(Scheduling.class, TenantReports.class)
                .run(context -> {
                    await().until(() -> context.getBean(JdbcClient.class)
                            .sql("select next_run from report_schedule")
                            .query(OffsetDateTime.class)
                            .single()
                            .isAfter(OffsetDateTime.now(ZoneOffset.UTC).plusMinutes(5)));

                    assertThat(Applications.column(context, "select tenant from sent", String.class))
                            .hasSize(2);
                });
    }

    /** Returns a client with a connection of its own, which no transaction of the application uses. */
    private static JdbcClient createSchedules(Database database, String url) {
        String table = Manual.page("job-recipes.md").code("sql", "report_schedule");
        JdbcClient client = JdbcClient.create(new DriverManagerDataSource(url));
        client.sql(database == Database.POSTGRESQL ? table : table.replace("timestamp with time zone", "datetime(6)"))
                .update();
        return client;
    }

    private static void addTenant(JdbcClient schedules, String tenant, String cron, int dueInDays) {
        schedules
                .sql("insert into report_schedule values (?, ?, 'Europe/Berlin', ?)")
                .params(tenant, cron, OffsetDateTime.now(ZoneOffset.UTC).plusDays(dueInDays))
                .update();
    }

    private void addToOutbox(long first, long last) {
        jdbc.sql("insert into outbox (text) select generate_series(?, ?)")
                .params(first, last)
                .update();
    }

    private static void killAndFreeze(RecipeProcesses run, String... properties) throws IOException {
        for (int process = 0; process < 3; process++) {
            run.start(StringUtils.addStringToArray(properties, "--lease.ttl=6s"));
        }
        for (int process = 0; process < 3; process++) {
            run.awaitLog(process, "Lease orders");
        }
        Term killed = run.awaitWorkAfter(0);
        run.kill(killed.process());
        Term frozen = run.awaitWorkAfter(killed.epoch());
        run.signal("STOP", frozen.process());
        run.awaitWorkAfter(frozen.epoch());
        run.signal("CONT", frozen.process());
    }

    @EnableScheduling
    static final class OutboxProgram {
        public static void main(String[] arguments) throws IOException {
            RecipeProgram.run(arguments, OutboxProgram.class, OutboxRelay.class);
        }

        @Bean
        Mailer mailer(RecipeProgram program) {
            return text -> program.store(Long.parseLong(text));
        }
    }

    @EnableScheduling
    static final class BackfillProgram {
        public static void main(String[] arguments) throws IOException {
            RecipeProgram.run(arguments, BackfillProgram.class, IndexBackfill.class);
        }

        @Bean
        OrderIndex index(RecipeProgram program) {
            return program::store;
        }
    }

    @EnableScheduling
    static final class Scheduling {}

    @EnableScheduling
    static final class ReportsProgram {
        public static void main(String[] arguments) throws IOException {
            RecipeProgram.run(arguments, ReportsProgram.class, TenantReports.class);
        }

        /** The frequent tenant stores its due time as a negative number, so that a repeated run is a duplicate. */
        @Bean
        TenantMailer mailer(RecipeProgram program, JdbcClient jdbc) {
            return tenant -> {
                switch (tenant) {
                    case FAILING -> {
                        program.store(Long.MIN_VALUE);
                        throw new IllegalStateException("The tenant has no address");
                    }
                    case FREQUENT ->
                        program.store(-jdbc.sql("select next_run from report_schedule where tenant = ?")
                                .param(tenant)
                                .query(OffsetDateTime.class)
                                .single()
                                .toEpochSecond());
                    default -> program.store(Long.parseLong(tenant));
                }
            };
        }
    }
}
