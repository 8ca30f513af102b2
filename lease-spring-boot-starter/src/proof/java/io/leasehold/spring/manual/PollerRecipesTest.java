package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Hold;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The recipes for a directory and a table, with the lease and its state in the application's database. */
@NullMarked
class PollerRecipesTest {
    private static final String TABLES = "create table stored (name varchar(20));"
            + " create table order_inbox (id bigint primary key, body varchar(20))";

    private final TestClock clock = TestClock.running();

    @AutoClose
    private final Hold hold = new Hold(1);

    @TempDir
    private Path inbox;

    private ApplicationContextRunner application(String flow, Consumer<String> afterInsert) {
        return Applications.withDatabase(TABLES, "integration")
                .withInitializer(clock::applyTo)
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(OrderService.class, () -> order -> {
                            context.getBean(JdbcClient.class)
                                    .sql("insert into stored values (?)")
                                    .param(order)
                                    .update();
                            afterInsert.accept(order);
                        }))
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.renew-interval=100ms",
                        "lease.listeners=" + flow,
                        "orders.inbox=" + inbox);
    }

    private ApplicationContextRunner directory(Consumer<String> afterInsert) throws IOException {
        for (String name : List.of("a.csv", "b.csv", "c.part")) {
            Files.createFile(inbox.resolve(name));
        }
        return application("orderInbox", afterInsert).withUserConfiguration(OrderImport.class, OrderFiles.class);
    }

    private static List<String> stored(ApplicationContext context) {
        return Applications.column(context, "select name from stored order by name", String.class);
    }

    /** Freezes the leader before its first commit, and checks that nothing is stored until it leads again. */
    private void freezeAndLeadAgain(ApplicationContext context, Runnable whileOnStandby) {
        LeaderLease lease = context.getBean(LeaderLease.class);
        LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
        hold.awaitBlocked();
        lease.rest(Duration.ofHours(10));
        clock.advance(Duration.ofHours(2));
        hold.open();
        await().until(() -> lifecycle.listeners().stage() == Stage.HELD_BACK);

        assertThat(stored(context)).isEmpty();
        whileOnStandby.run();

        clock.advance(Duration.ofHours(10));
        clock.advanceUntil(lease::isHeld);
    }

    @Test
    void aFileWhoseRowsAreRefusedStaysForTheNextTerm() throws IOException {
        directory(order -> hold.pass()).run(context -> {
            freezeAndLeadAgain(context, () -> assertThat(inbox.resolve("a.csv")).exists());

            await().untilAsserted(() -> assertThat(inbox.toFile().list()).containsExactly("c.part"));
            assertThat(stored(context)).containsExactly("a.csv", "b.csv");
        });
    }

    @Test
    void aFileThatFailsStaysAndBlocksNoOther() throws IOException {
        directory(order -> assertThat(order).isNotEqualTo("a.csv")).run(context -> {
            await().untilAsserted(() -> assertThat(inbox.toFile().list()).containsOnly("a.csv", "c.part"));

            assertThat(stored(context)).containsExactly("b.csv");
        });
    }

    @Test
    void eachRowCommitsOnceDespiteAFreeze() {
        application("orderTable", order -> hold.pass())
                .withUserConfiguration(OrderRows.class)
                .run(context -> {
                    context.getBean(JdbcClient.class)
                            .sql("insert into order_inbox select x, x from system_range(1, 250)")
                            .update();

                    freezeAndLeadAgain(
                            context, () -> assertThat(waiting(context)).hasSize(250));

                    await().until(() -> waiting(context).isEmpty());
                    assertThat(stored(context)).hasSize(250).doesNotHaveDuplicates();
                });
    }

    private static List<Long> waiting(ApplicationContext context) {
        return Applications.column(context, "select id from order_inbox", Long.class);
    }
}
