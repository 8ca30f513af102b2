package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.SteppedLeader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

/** A transactional query on virtual threads, whose trigger fires again while its poll runs. */
@NullMarked
class OverlappingPollsTest {
    private final List<Object> handled = new CopyOnWriteArrayList<>();
    private final AtomicInteger reads = new AtomicInteger();
    private final AtomicInteger endedTasks = new AtomicInteger();
    private final CompletableFuture<Boolean> queriesMayEnd = new CompletableFuture<>();

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = Flows.newDatabase();

    private final JdbcTemplate jdbc = new JdbcTemplate(database);

    static Stream<PollerSpec> triggers() {
        return Stream.of(Pollers.fixedDelay(50), Pollers.fixedRate(50), Pollers.cron("* * * * * *"));
    }

    private Consumer<GenericApplicationContext> flow(PollerSpec poller) {
        jdbc.execute("create table inbox as select 1 id");
        var source = new JdbcPollingChannelAdapter(database, "select id from inbox");
        source.setUpdateSql("delete from inbox where id in (:id)");
        source.setRowMapper((row, _) -> {
            reads.incrementAndGet();
            queriesMayEnd.join();
            return new Row(row.getInt(1));
        });
        var scheduler = new SimpleAsyncTaskScheduler();
        scheduler.setVirtualThreads(true);
        scheduler.setTaskDecorator(task -> () -> {
            task.run();
            if (reads.get() > 0) {
                endedTasks.incrementAndGet();
            }
        });
        return Flows.polling(
                        source,
                        poller.transactional(new DataSourceTransactionManager(database)),
                        rows -> handled.addAll((List<?>) rows))
                .andThen(context -> context.registerBean("taskScheduler", TaskScheduler.class, () -> scheduler));
    }

    public record Row(int id) {}

    /** Blocks the queries until a second one has read the row, or the scheduler has run further tasks. */
    private int overlappingReads() {
        try {
            await().until(() -> reads.get() > 1 || endedTasks.get() > 1);
            return reads.get();
        } finally {
            queriesMayEnd.complete(true);
        }
    }

    @Test
    void plainSpringHandlesARowTwice() {
        try (var context = new AnnotationConfigApplicationContext()) {
            flow(Pollers.fixedDelay(50)).accept(context);
            context.refresh();

            assertThat(overlappingReads()).isGreaterThan(1);
            await().until(() -> handled.size() > 1);
        }
    }

    @ParameterizedTest
    @MethodSource("triggers")
    void aLeadersPollsDoNotOverlap(PollerSpec trigger) {
        try (var _ = new SteppedLeader(flow(trigger))) {
            assertThat(overlappingReads()).isOne();

            jdbc.execute("insert into inbox values (2)");
            await().until(() -> handled.contains(new Row(2)));
            assertThat(handled).containsExactly(new Row(1), new Row(2));
        }
    }

    @Test
    void pollsOnAnExecutorOfTheirOwnStillOverlap() {
        PollerSpec poller = Pollers.fixedDelay(50).taskExecutor(new VirtualThreadTaskExecutor());
        try (var _ = new SteppedLeader(flow(poller))) {
            try {
                await().until(() -> reads.get() > 1);
            } finally {
                queriesMayEnd.complete(true);
            }
        }
    }

    @Test
    void aPollThatOutlivesAStopDoesNotBlockTheNextStart() {
        MessageSource<Integer> hangingOnce = () -> {
            if (reads.incrementAndGet() == 1) {
                queriesMayEnd.join();
            }
            return null;
        };
        try (var leader = new SteppedLeader(Flows.polling(hangingOnce, Pollers.fixedDelay(50), handled::add)
                .andThen(context -> context.registerBean("taskScheduler", SimpleAsyncTaskScheduler.class)))) {
            await().until(() -> reads.get() > 0);
            leader.begin(SteppedLeader.Stop.PAUSE);
            leader.advanceUntilStopped(Duration.ofMillis(500));
            int before = reads.get();

            leader.bean(LeaderLifecycle.class).resume("orders");

            leader.clock().advanceUntil(Duration.ofMillis(500), () -> reads.get() > before);
        } finally {
            queriesMayEnd.complete(true);
        }
    }
}
