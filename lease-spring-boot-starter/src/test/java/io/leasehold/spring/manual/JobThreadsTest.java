package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.test.util.ReflectionTestUtils;

/** Spring's real schedulers run the jobs. The test moves only the clock that measures their wait. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class JobThreadsTest {
    private static final String WARNING = "for a thread of its scheduler";

    private final TestClock clock = TestClock.stopped();
    private final Blocker blocker = new Blocker();

    /** Spring Cloud GCP declares two such schedulers, so Spring Boot declares none and ignores the property. */
    private final ApplicationContextRunner service = Applications.with("autoconfigure.task", "autoconfigure.aop")
            .withInitializer(clock::applyTo)
            .withPropertyValues("lease.store=none", "lease.ttl=30d", "spring.task.scheduling.pool.size=4")
            .withBean("publisherPool", ThreadPoolTaskScheduler.class)
            .withBean("subscriberPool", ThreadPoolTaskScheduler.class)
            .withBean(Blocker.class, () -> blocker)
            .withBean("quick", Quick.class);

    @ParameterizedTest
    @ValueSource(classes = {OnTheLeader.class, Everywhere.class})
    void eachWaitingJobGetsOneWarningThatNamesTheLongJob(Class<?> longJob, CapturedOutput log) {
        whileBlocked(service.withBean("slow", longJob), context -> {
            pass(context, 1);
            assertThat(warnings(log)).isEmpty();

            clock.advanceUntil(() -> warnings(log).size() >= 4);
            pass(context, 6);

            assertThat(warnings(log))
                    .hasSize(4)
                    .allSatisfy(line ->
                            assertThat(line).contains("WARN", "the job quick.", "[slow.run]", "longRunning = true"));
        });
    }

    @Test
    void withLongRunningTheOtherJobsGoOn(CapturedOutput log) {
        whileBlocked(service.withBean("slow", LongRunning.class), context -> {
            LeaderLifecycle leader = context.getBean(LeaderLifecycle.class);
            for (int round = 0; round < 4; round++) {
                List<JobStatus> before = leader.jobs();
                await().until(() -> IntStream.range(0, 4)
                        .allMatch(job -> leader.jobs().get(job).successes()
                                > before.get(job).successes()));
                pass(context, 1);
            }

            assertThat(warnings(log)).isEmpty();
        });
    }

    @Test
    void aPausedJobDoesNotWait(CapturedOutput log) {
        whileBlocked(service.withBean("slow", OnTheLeader.class), context -> {
            context.getBean(LeaderLifecycle.class).pause("quick.delay");

            clock.advanceUntil(() -> warnings(log).size() >= 3);
            pass(context, 6);

            assertThat(warnings(log)).hasSize(3).noneMatch(line -> line.contains("quick.delay"));
        });
    }

    private void whileBlocked(ApplicationContextRunner runner, Consumer<ApplicationContext> steps) {
        runner.run(context -> {
            try {
                await().until(() ->
                        context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
                blocker.begun.join();
                steps.accept(context);
            } finally {
                blocker.released.complete(true);
            }
        });
    }

    /** Each step is less than half of {@code lease.stuck-after}. */
    private void pass(ApplicationContext context, int steps) {
        for (int step = 0; step < steps; step++) {
            clock.skip(Duration.ofSeconds(25));
            ReflectionTestUtils.invokeMethod(ManagedLease.ACCESSOR.get(context.getBean(LeaderLifecycle.class)), "poll");
        }
    }

    private static List<String> warnings(CapturedOutput log) {
        return log.getOut().lines().filter(line -> line.contains(WARNING)).toList();
    }

    static final class Blocker {
        final CompletableFuture<Boolean> begun = new CompletableFuture<>();
        final CompletableFuture<Boolean> released = new CompletableFuture<>();

        void block() {
            begun.complete(true);
            released.join();
        }
    }

    @EnableScheduling
    static class Quick {
        @LeaderOnly
        @Scheduled(fixedDelay = 20)
        void delay() {}

        @LeaderOnly
        @Scheduled(fixedRate = 20)
        void rate() {}

        @LeaderOnly
        @Scheduled(cron = "* * * * * *")
        void cron() {}

        @LeaderOnly(catchUp = "1h")
        @Scheduled(cron = "* * * * * *")
        void caughtUp() {}
    }

    static class Everywhere {
        private final Blocker blocker;

        Everywhere(Blocker blocker) {
            this.blocker = blocker;
        }

        /** The second schedule waits for its own method, which more threads wouldn't change. */
        @Scheduled(fixedRate = 20)
        @Scheduled(fixedRate = 30)
        void run() {
            blocker.block();
        }
    }

    @LeaderOnly(longRunning = true)
    static class LongRunning extends Everywhere {
        LongRunning(Blocker blocker) {
            super(blocker);
        }
    }

    @LeaderOnly
    static class OnTheLeader extends Everywhere {
        OnTheLeader(Blocker blocker) {
            super(blocker);
        }
    }
}
