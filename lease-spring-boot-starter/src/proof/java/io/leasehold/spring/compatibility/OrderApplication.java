package io.leasehold.spring.compatibility;

import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Jobs and a stream on the lease "orders". {@link Build#withApplication()} adds these classes to a build, so they may use only
 * the API of the release. The names of the beans and their methods are part of the stored keys.
 */
@Configuration(proxyBeanMethods = false)
@EnableScheduling
class OrderApplication {
    final List<String> done = new CopyOnWriteArrayList<>();

    /** Leads while time passes, and shuts down. Returns the runs of the jobs, and the stream's event. */
    static List<String> lead(Path directory, TaskScheduler scheduler, Runnable passTime, String cron) {
        List<String> result = new CopyOnWriteArrayList<>();
        new ApplicationContextRunner()
                .withClassLoader(OrderApplication.class.getClassLoader())
                .withUserConfiguration(OrderApplication.class, LeaseAutoConfiguration.class)
                .withBean("taskScheduler", TaskScheduler.class, () -> scheduler)
                .withPropertyValues(
                        "lease.name=orders", "lease.file.path=" + directory, "lease.ttl=1h", "lease.drain-timeout=30s")
                .withPropertyValues("reports.cron=" + cron)
                .run(context -> {
                    List<String> done = context.getBean(OrderApplication.class).done;
                    LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
                    await().until(() -> lifecycle.listeners().stage() == Stage.STARTED && !done.isEmpty());
                    passTime.run();
                    result.addAll(done);
                });
        return result;
    }

    @Bean
    Reports reports() {
        return new Reports(done);
    }

    /** Each term handles one event. */
    @Bean
    @Qualifier("orders")
    LeaderStream feed() {
        return reading -> {
            String next =
                    Integer.toString(reading.position().map(Integer::parseInt).orElse(0) + 1);
            CountDownLatch stopped = new CountDownLatch(1);
            AutoCloseable unused = reading.<AutoCloseable>closeOnStop(stopped::countDown);
            reading.handle(next, () -> {});
            done.add("event " + next);
            stopped.await();
        };
    }

    /** All are due at 02:00 each day, if the first instance starts at midnight. */
    static class Reports {
        private final List<String> done;

        Reports(List<String> done) {
            this.done = done;
        }

        @LeaderOnly(value = "orders", catchUp = "6h")
        @Scheduled(cron = "${reports.cron:0 0 2 * * *}", zone = "UTC")
        public void cron() {
            note("cron");
        }

        @LeaderOnly(value = "orders", catchUp = "6h")
        @Scheduled(fixedRateString = "24h", initialDelayString = "2h")
        public void rate() {
            note("rate");
        }

        @LeaderOnly(value = "orders", catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        public void failing() {
            note("failing");
            throw new IllegalStateException("The report fails");
        }

        @LeaderOnly("orders")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        public void withoutCatchUp() {
            note("withoutCatchUp");
        }

        private void note(String job) {
            done.add(job + " " + ScheduledTime.current().orElseThrow());
        }
    }
}
