package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.manual.RecipeProcesses.Term;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The recipes for an outbox and a backfill, in several JVMs on PostgreSQL, through a kill and a freeze. */
class JobRecipesTest {
    private static final int ORDERS = 4000;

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

    @Test
    @Tag("processes")
    @Tag("full")
    void aBackfillAddsEachOrderOnce() throws Exception {
        jdbc.sql("create table orders as select generate_series(1, " + ORDERS + ") as id")
                .update();
        try (RecipeProcesses run = new RecipeProcesses(BackfillProgram.class, url, directory, (first, last) -> {})) {
            killAndFreeze(run);

            run.await(
                    () -> run.count("select count(*) from lease_state state where state::text like '%next=9999%'") > 0);
            assertThat(run.stored()).hasSize(ORDERS).doesNotHaveDuplicates();
            run.assertOnlyLeadersHaveStored();
        }
    }

    private void addToOutbox(long first, long last) {
        jdbc.sql("insert into outbox (text) select generate_series(?, ?)")
                .params(first, last)
                .update();
    }

    private static void killAndFreeze(RecipeProcesses run) throws IOException {
        for (int process = 0; process < 3; process++) {
            run.start("--lease.ttl=6s");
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
}
