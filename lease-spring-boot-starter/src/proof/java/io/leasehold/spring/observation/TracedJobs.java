package io.leasehold.spring.observation;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** The process of {@link OpenTelemetryAgentTest}. It runs the same jobs without Leasehold and with it. */
@NullMarked
final class TracedJobs {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private TracedJobs() {}

    @EnableScheduling
    static class Scheduling {}

    static class Jobs {
        private final Map<String, Integer> runs = new ConcurrentHashMap<>();

        @LeaderOnly
        @Scheduled(cron = "* * * * * *")
        public void cron() {
            runs.merge("cron", 1, Integer::sum);
        }

        @LeaderOnly
        @Scheduled(fixedRate = 300)
        public void rate() {
            runs.merge("rate", 1, Integer::sum);
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 300)
        public void delay() {
            runs.merge("delay", 1, Integer::sum);
        }

        @LeaderOnly(catchUp = "1h")
        @Scheduled(cron = "* * * * * *")
        public void caughtUp() {
            runs.merge("caughtUp", 1, Integer::sum);
        }

        boolean haveRunThrice() {
            return runs.values().stream().filter(count -> count >= 3).count() == 4;
        }
    }

    public static void main(String[] arguments) {
        run("plain", new ThreadPoolTaskScheduler(), false);
        run("pool", new ThreadPoolTaskScheduler(), true);
        run("threads", new SimpleAsyncTaskScheduler(), true);
    }

    private static void run(String name, TaskScheduler scheduler, boolean withLeasehold) {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.registerBean("taskScheduler", TaskScheduler.class, () -> scheduler);
            context.register(Scheduling.class, Jobs.class);
            if (withLeasehold) {
                TestPropertyValues.of("lease.name=jobs", "lease.ttl=1h").applyTo(context);
                context.registerBean(LeaseStore.class, MemoryStores::lease);
                context.registerBean(StateStore.class, MemoryStores::state);
                context.register(Configurations.getClasses(StarterAutoConfigurations.all()));
            }
            System.err.println("PHASE " + name);
            context.refresh();
            await().atMost(TIMEOUT).until(() -> context.getBean(Jobs.class).haveRunThrice());
            if (withLeasehold && scheduler instanceof ThreadPoolTaskScheduler pool) {
                standBy(context, pool);
            }
            System.err.println("PHASE closing");
        }
    }

    private static void standBy(AnnotationConfigApplicationContext context, ThreadPoolTaskScheduler pool) {
        context.getBean(LeaderLease.class).rest(Duration.ofDays(1));
        await().atMost(TIMEOUT)
                .until(() -> context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.HELD_BACK);
        // The pool has one thread, so the leader's last span has ended by then.
        pool.execute(() -> System.err.println("PHASE standby"));
        AtomicInteger ticks = new AtomicInteger();
        var unused = pool.getScheduledExecutor().scheduleWithFixedDelay(ticks::incrementAndGet, 0, 1, TimeUnit.SECONDS);
        await().atMost(TIMEOUT).until(() -> ticks.get() >= 3);
    }
}
