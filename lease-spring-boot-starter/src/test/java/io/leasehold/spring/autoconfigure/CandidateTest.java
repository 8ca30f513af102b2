package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.support.NoOpTaskScheduler;

/** One jar runs as a web application, as a worker that has the scheduler, and from the command line. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class CandidateTest {
    private static final String UNSCHEDULED = "Nothing schedules the jobs";

    private final LeaseStore store = MemoryStores.lease();
    private final AtomicInteger runs = new AtomicInteger();

    @Test
    void anInstanceThatIsNoCandidateLeavesTheLeaseToTheWorker(CapturedOutput log) {
        FakeContainer listener = new FakeContainer("queue");
        try (Replica web = start(false, false, listener)) {
            try (Replica worker = start(true, true)) {
                await().until(() -> runs.get() > 0);
                assertThat(worker.lease().requireEpoch()).isEqualTo(1);
            }
            assertThat(listener.calls()).isEmpty();
            web.context().stop();
            web.context().start();

            assertThat(web.lease().status().role()).isEqualTo("none");
            assertThat(log).contains("this instance never leads").doesNotContain(UNSCHEDULED);
        }
    }

    @Test
    void aCandidateWhoseJobsNothingSchedulesIsRefused() {
        assertThatThrownBy(() -> start(true, false))
                .hasStackTraceContaining(UNSCHEDULED + " [report.send]")
                .hasStackTraceContaining("@EnableScheduling")
                .hasStackTraceContaining("lease.candidate=false")
                .hasStackTraceContaining("NoOpTaskScheduler");
    }

    @Test
    void aNoOpTaskSchedulerDeclaresThatTheListenersRunWithoutTheJobs() {
        FakeContainer listener = new FakeContainer("queue");
        try (Replica staging = startWithSwitch(false, listener)) {
            await().until(listener::isRunning);

            assertThat(staging.context().getBeansOfType(ScheduledTaskHolder.class))
                    .isEmpty();
            assertThat(runs).hasValue(0);
        }
        try (Replica production = startWithSwitch(true, listener)) {
            await().until(() -> production.lease().isHeld() && runs.get() > 0);
        }
    }

    private Replica startWithSwitch(boolean schedules, FakeContainer listener) {
        return Replica.start(
                store,
                context -> {
                    TestPropertyValues.of("app.scheduling=" + schedules).applyTo(context);
                    context.registerBean("report", Report.class, () -> new Report(runs));
                    context.registerBean(Switch.class);
                },
                listener);
    }

    @Configuration(proxyBeanMethods = false)
    static class Switch {
        @Bean(autowireCandidate = false)
        @ConditionalOnProperty(name = "app.scheduling", havingValue = "false")
        NoOpTaskScheduler noJobs() {
            return new NoOpTaskScheduler();
        }

        @Configuration(proxyBeanMethods = false)
        @ConditionalOnProperty(name = "app.scheduling", havingValue = "true")
        @EnableScheduling
        static class On {}
    }

    @Test
    void aTestASingleInstanceOrAJobThatIsSwitchedOffNeedsNoScheduler() {
        Consumer<GenericApplicationContext> test = context -> {
            context.registerBean(TestDetection.MARK, Object.class);
            context.registerBean(Report.class, () -> new Report(runs));
        };
        Consumer<GenericApplicationContext> switchedOff = context -> context.registerBean(SwitchedOff.class);

        Consumer<GenericApplicationContext> single = context -> {
            TestPropertyValues.of("lease.store=none", "lease.state.store=none").applyTo(context);
            context.registerBean(Report.class, () -> new Report(runs));
        };

        for (var application : List.of(test, switchedOff, single)) {
            try (Replica started = Replica.start(store, application)) {
                await().until(started.lease()::isHeld);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.candidate=false", "lease.start-paused=true"})
    @Tag("slow")
    void anInstanceThatIsNoCandidateTakesNoPartitions(String property, CapturedOutput log) {
        String url = PartitionedApplication.newDatabase();
        try (PartitionedApplication web = PartitionedApplication.start(url, new Work(), property);
                PartitionedApplication worker = PartitionedApplication.start(url, new Work())) {
            worker.awaitHeld(2);

            assertThat(worker.partitions().status().instances()).hasSize(1);
            assertThat(web.partitions().held()).isEmpty();
            assertThat(log.getAll()).containsOnlyOnce("shares 2 partitions");
        }
    }

    @Test
    @Tag("processes")
    @Tag("full")
    void aCommandLineRunExits(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Command.class.getName(),
                        "--lease.name=orders",
                        "--lease.file.path=" + directory.resolve("lease"),
                        "--lease.candidate=false")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    private Replica start(boolean candidate, boolean schedules, FakeContainer... containers) {
        return Replica.start(
                store,
                context -> {
                    TestPropertyValues.of("lease.candidate=" + candidate).applyTo(context);
                    context.registerBean("report", Report.class, () -> new Report(runs));
                    if (schedules) {
                        context.registerBean(Scheduling.class);
                    }
                },
                containers);
    }

    static final class Command {
        public static void main(String[] arguments) {
            new SpringApplicationBuilder(Replica.Application.class)
                    .web(WebApplicationType.NONE)
                    .run(arguments);
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class Report {
        private final AtomicInteger runs;

        Report(AtomicInteger runs) {
            this.runs = runs;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 50)
        public void send() {
            runs.incrementAndGet();
        }
    }

    static class SwitchedOff {
        @LeaderOnly
        @Scheduled(cron = "${cron:-}")
        public void send() {}
    }
}
