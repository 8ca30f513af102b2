package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.Causes;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A refused set-up reports its problems together: first those of the properties, then those of beans and stores. */
class SetupRefusalTest {

    @TempDir
    Path directory;

    private ApplicationContextRunner runner(String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(
                        "lease.name=orders", "lease.ttl=1h", "lease.file.path=" + directory.resolve("lease"))
                .withPropertyValues(properties);
    }

    private static String refusalOf(ApplicationContextRunner runner) {
        List<String> messages = new ArrayList<>();
        runner.run(context -> {
            assertThat(context).hasFailed();
            for (Throwable cause : Causes.of(Objects.requireNonNull(context.getStartupFailure()))) {
                if (cause instanceof LeaseConfigurationException refusal) {
                    messages.add(refusal.getMessage());
                }
            }
            assertThat(messages)
                    .as("refusals in %s", context.getStartupFailure())
                    .isNotEmpty();
        });
        return messages.get(0);
    }

    @Test
    void allInvalidPropertiesAreReportedBeforeAStoreIsOpened() {
        assertThat(refusalOf(runner(
                        "lease.ttl=30",
                        "lease.renew-interval=5",
                        "lease.retry-delay=soon",
                        "lease.on-listener-stop=ignore",
                        "lease.start-attempts=0",
                        "lease.stuck-after=0")))
                .contains(
                        "6 problems",
                        "lease.ttl, set to '30'",
                        "lease.renew-interval, set to '5'",
                        "lease.retry-delay, set to 'soon'",
                        "lease.on-listener-stop, set to 'ignore'",
                        "lease.start-attempts is 0",
                        "lease.stuck-after, set to '0'");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void theProblemsOfSeveralLeasesAreReportedTogetherAndASharedOneOnce() {
        assertThat(refusalOf(runner(
                        "lease.start-attempts=0",
                        "lease.weight=0",
                        "lease.leases.a.ttl=1",
                        "lease.leases.b.ttl=2",
                        "lease.leases.c.partitions=0")))
                .contains("5 problems", "leases.a.ttl", "leases.b.ttl", "leases.c.partitions", "lease.weight")
                .containsOnlyOnce("lease.start-attempts");
    }

    @Test
    void aPropertyWithoutEffectIsNotChecked() {
        runner("lease.ttl=30", "lease.weight=0", "lease.silence-timeout=1ms")
                .withBean(
                        LeaderLease.class,
                        () -> new LeaderLease(LeaseSettings.builder("own").build(), MemoryStores.lease(), null))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @ConfigurationProperties("lease.car")
    record Car(int months) {}

    @EnableConfigurationProperties(Car.class)
    static class WithCar {}

    @Test
    void theApplicationsOwnPropertiesFailAsUsual() {
        runner("lease.car.months=many")
                .withUserConfiguration(WithCar.class)
                .run(context -> assertThat(context).getFailure().hasRootCauseInstanceOf(NumberFormatException.class));
    }

    static final class FinalReport {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        void send() {}
    }

    static class Jobs {
        @LeaderOnly("other")
        @Scheduled(fixedDelay = 1000)
        void elsewhere() {}

        @LeaderOnly(catchUp = "5")
        @Scheduled(fixedDelay = 1000)
        void late() {}

        @LeaderOnly
        int count() {
            return 1;
        }
    }

    /** Runs on every instance, and starts in the same phase as the check. */
    static final class Early implements SmartLifecycle {
        private boolean started;

        @Override
        public void start() {
            started = true;
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }

        @Override
        public int getPhase() {
            return Integer.MIN_VALUE;
        }
    }

    @EnableScheduling
    static class FaultyBeans {

        @Bean
        Jobs jobs() {
            return new Jobs();
        }

        @Bean
        @LeaderOnly("third")
        LeaderStream feed() {
            return reading -> {};
        }
    }

    private static final String[] OF_BEANS = {
        "Jobs.elsewhere names the lease 'other'",
        "catchUp = \"5\"",
        "a skipped call has nothing to return",
        "The stream 'feed' names the lease 'third'",
        "The listener 'first' should follow",
        "The listener 'second' should follow"
    };

    private ApplicationContextRunner faulty(String... properties) {
        return runner("lease.listeners=first,second")
                .withPropertyValues(properties)
                .withUserConfiguration(FaultyBeans.class);
    }

    @Test
    void theProblemsOfBeansAndStoresAreReportedTogetherBeforeAnythingStarts() {
        Early early = new Early();
        FakeContainer container = new FakeContainer("orders");

        String refusal = refusalOf(faulty(
                        "lease.file.path=" + directory.resolve("unmounted/lease"),
                        "lease.state.path=" + directory.resolve("state"),
                        "lease.listeners=first,second,orders")
                .withBean(Early.class, () -> early)
                .withBean("orders", FakeContainer.class, () -> container));

        assertThat(refusal).contains("7 problems", "has no parent directory").contains(OF_BEANS);
        assertThat(early.started).isFalse();
        assertThat(container.calls()).isEmpty();
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void theRefusalIsTheSameBesideALeaderWhichWorksOn() {
        String alone = refusalOf(faulty());

        runner().run(context -> {
            LeaderLease leader = context.getBean(LeaderLease.class);
            await().until(leader::isHeld);

            assertThat(refusalOf(faulty())).isEqualTo(alone);

            leader.state().commit("a", "1");
            assertThat(context.getBean(LeaseStore.class).read().epoch())
                    .as("no refused instance has claimed the lease")
                    .isOne();
        });
    }

    @Test
    void theCheckPrintsTheSameProblemsAndStartsNothing() {
        Early early = new Early();

        String output = CheckOutput.of(faulty("lease.file.path=" + directory.resolve("unmounted/lease"))
                .withBean(Early.class, () -> early));

        assertThat(output.lines().filter(line -> line.startsWith("fail  "))).hasSize(7);
        assertThat(output).contains(OF_BEANS).contains("has no parent directory", "exit 1");
        assertThat(early.started).isFalse();
    }

    @Test
    void aCheckThatPassesStartsNothingEither() {
        Early early = new Early();

        assertThat(CheckOutput.of(runner().withBean(Early.class, () -> early))).contains("exit 0");
        assertThat(early.started).isFalse();
    }

    static class ReadsAtStartup {
        @Bean
        InitializingBean reader(StateStore state) {
            return () -> assertThat(state.snapshot()).isNotEmpty();
        }
    }

    @Test
    void aBeanThatUsesARefusedStoreFailsWithTheRefusal() {
        assertThat(refusalOf(runner("lease.file.path=" + directory.resolve("unmounted/lease"))
                        .withUserConfiguration(ReadsAtStartup.class)))
                .contains("has no parent directory");
    }

    static class FailsAtStartup {
        @Bean
        InitializingBean failing(LeaderState state) {
            return () -> state.commit("a", "1");
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anotherFailureHidesNoProblem(CapturedOutput output) {
        runner("lease.file.path=" + directory.resolve("unmounted/lease"))
                .withUserConfiguration(FailsAtStartup.class)
                .run(context -> assertThat(context).hasFailed());

        assertThat(output).containsPattern("ERROR.*further problem.*has no parent directory");
    }

    private static final AtomicInteger UNGUARDED_CALLS = new AtomicInteger();

    static class Purge {
        @LeaderOnly
        final void run() {
            UNGUARDED_CALLS.incrementAndGet();
        }
    }

    static class Cleanup implements AutoCloseable {
        @Override
        @LeaderOnly
        public void close() {
            UNGUARDED_CALLS.incrementAndGet();
        }
    }

    static class CallsAtStartup {
        @Bean
        InitializingBean caller(Purge purge) {
            return purge::run;
        }
    }

    @Test
    void methodsThatNoProxyCanGuardAreReportedTogetherAndNeverRun() {
        assertThat(refusalOf(runner().withBean(Purge.class)
                        .withUserConfiguration(CallsAtStartup.class)
                        .withBean(FinalReport.class)))
                .contains("2 problems", "Purge.run has no effect", "FinalReport.send has no effect");
        assertThat(refusalOf(runner().withBean(Cleanup.class))).contains("Cleanup.close has no effect");

        assertThat(UNGUARDED_CALLS).hasValue(0);
    }
}
