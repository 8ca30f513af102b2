package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.transaction.PatientFencingCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The leader freezes while the tasks of its job run on an executor. Its clock stands still, so it still believes that it leads. */
@NullMarked
@Tag("slow")
class ParallelImportTest {
    private final CountDownLatch frozen = new CountDownLatch(2);
    private final CompletableFuture<Boolean> thawed = new CompletableFuture<>();

    private void freeze() {
        frozen.countDown();
        thawed.join();
    }

    private final ApplicationContextRunner shop = Applications.withDatabase("create table imports (region text)")
            .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always")
            .withBean(TestClock.class, TestClock::stopped)
            .withBean(PatientStores.class)
            .withUserConfiguration(PatientFencingCheck.class);

    private ApplicationContextRunner leader(Runnable beforeCall, Runnable beforeCommit) {
        Executor threads = task -> new Thread(() -> {
                    beforeCall.run();
                    task.run();
                })
                .start();
        return shop.withBean(Executor.class, () -> threads, definition -> definition.setPrimary(true))
                .withBean(ManualScheduler.class, () -> new ManualScheduler(Instant.EPOCH))
                .withBean(Pause.class, () -> new Pause(beforeCommit))
                .withUserConfiguration(Scheduling.class, PausingImporter.class, ParallelImport.class);
    }

    @Test
    void theTasksOfAHealthyLeaderCommit() {
        leader(() -> {}, () -> {}).run(leader -> {
            assertThat(startJob(leader)).succeedsWithin(Duration.ofMinutes(1));

            assertThat(imports(leader)).containsExactlyInAnyOrder("east", "west");
        });
    }

    @Test
    void aTaskThatFreezesInItsTransactionDoesNotCommit() {
        assertThat(importsAfterFreeze(leader(() -> {}, this::freeze))).isEmpty();
    }

    @Test
    void aTaskThatFreezesBeforeItsCallDoesNotCommit() {
        assertThat(importsAfterFreeze(leader(this::freeze, () -> {}))).isEmpty();
    }

    private List<String> importsAfterFreeze(ApplicationContextRunner instance) {
        List<String> imports = new CopyOnWriteArrayList<>();
        instance.run(leader -> {
            CompletableFuture<Void> job = startJob(leader);
            try {
                await().until(() -> frozen.getCount() == 0);
                shop.run(standby -> {
                    standby.getBean(TestClock.class)
                            .advanceUntil(Duration.ofMinutes(20), standby.getBean(LeaderLease.class)::isHeld);
                    thawed.complete(true);
                    await().until(job::isDone);
                    imports.addAll(imports(standby));
                });
            } finally {
                thawed.complete(true);
            }
        });
        return imports;
    }

    private static CompletableFuture<Void> startJob(ApplicationContext leader) {
        await().until(() -> leader.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
        return CompletableFuture.runAsync(leader.getBean(ParallelImport.class)::run, task -> new Thread(task).start());
    }

    private static List<String> imports(ApplicationContext context) {
        return Applications.column(context, "select region from imports", String.class);
    }

    @EnableScheduling
    static class Scheduling {}

    record Pause(Runnable beforeCommit) {}

    /** Inherits the annotations of the recipe. */
    static class PausingImporter extends OrderImporter {
        private final Pause pause;

        PausingImporter(JdbcClient jdbc, Pause pause) {
            super(jdbc);
            this.pause = pause;
        }

        @Override
        public void load(String region) {
            super.load(region);
            pause.beforeCommit().run();
        }
    }
}
