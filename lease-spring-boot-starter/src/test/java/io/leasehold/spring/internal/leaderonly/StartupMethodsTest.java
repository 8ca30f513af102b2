package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A rolling update starts each instance as a standby, so no instance would run a method that is called only at startup. */
@NullMarked
class StartupMethodsTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, MemoryStores::lease);

    @ParameterizedTest
    @ValueSource(
            classes = {
                Runner.class,
                CommandLine.class,
                LazyRunner.class,
                OnReady.class,
                OnRefresh.class,
                StartedListener.class,
                RunnerBean.class,
                RunnerClass.class
            })
    void aMethodThatOnlyTheStartCallsIsRefused(Class<?> bean) {
        assertThat(problemsOf(runner.withUserConfiguration(bean)))
                .singleElement()
                .asString()
                .contains("only at startup", "@Scheduled(initialDelay = 0)");
    }

    @ParameterizedTest
    @ValueSource(classes = {JobInEachTerm.class, AlsoInEachTerm.class, AnyEvent.class, RunnerWithOtherWork.class})
    void aMethodThatIsAlsoCalledLaterIsAccepted(Class<?> bean) {
        assertThat(problemsOf(runner.withUserConfiguration(bean))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(classes = {AlsoScheduled.class, JobOfItsClass.class})
    void aJobThatListensToTheStartIsRefused(Class<?> bean) {
        assertThat(problemsOf(runner.withUserConfiguration(bean)))
                .singleElement()
                .asString()
                .contains("refresh", "only at startup", "second annotation, @Scheduled(initialDelay = 0)");
    }

    @Test
    void aOneTimeJobNeedsNoSecondSchedule() {
        assertThat(problemsOf(runner.withUserConfiguration(OneTimeJob.class)))
                .singleElement()
                .asString()
                .contains("Remove @EventListener")
                .doesNotContain("initialDelay");
    }

    @Test
    void aSingleInstanceLeadsAtItsStart() {
        assertThat(problemsOf(runner.withUserConfiguration(Runner.class, OnReady.class, AlsoScheduled.class)
                        .withPropertyValues("lease.store=none")))
                .isEmpty();
    }

    static class Runner implements ApplicationRunner {
        @Override
        @LeaderOnly(onStandby = SKIP)
        public void run(ApplicationArguments arguments) {}
    }

    @Lazy
    static class LazyRunner extends Runner {}

    static class CommandLine implements CommandLineRunner {
        @Override
        @LeaderOnly(onStandby = SKIP)
        public void run(String... arguments) {}
    }

    static class RunnerBean {
        @Bean
        @LeaderOnly
        ApplicationRunner migration() {
            return arguments -> {};
        }
    }

    @LeaderOnly
    static class RunnerClass implements CommandLineRunner {
        @Override
        public void run(String... arguments) {}
    }

    static class OnReady {
        @LeaderOnly(onStandby = SKIP)
        @EventListener(ApplicationReadyEvent.class)
        void ready() {}
    }

    static class OnRefresh {
        @LeaderOnly(onStandby = SKIP)
        @EventListener
        void on(ContextRefreshedEvent event) {}
    }

    static class StartedListener implements ApplicationListener<ApplicationStartedEvent> {
        @Override
        @LeaderOnly(onStandby = SKIP)
        public void onApplicationEvent(ApplicationStartedEvent event) {}
    }

    @EnableScheduling
    static class AlsoScheduled {
        @LeaderOnly
        @Scheduled(cron = "0 0 0 * * *")
        @EventListener(ApplicationReadyEvent.class)
        void refresh() {}
    }

    @LeaderOnly
    static class JobOfItsClass {
        @Scheduled(fixedDelay = 60_000)
        @EventListener(ContextRefreshedEvent.class)
        void refresh() {}
    }

    static class OneTimeJob {
        @LeaderOnly
        @Scheduled(initialDelay = 60_000)
        @EventListener(ApplicationReadyEvent.class)
        void refresh() {}
    }

    static class JobInEachTerm {
        @LeaderOnly
        @Scheduled(cron = "0 0 0 * * *")
        @EventListener(LeadershipAcquired.class)
        void refresh() {}
    }

    static class AlsoInEachTerm {
        @LeaderOnly(onStandby = SKIP)
        @EventListener({ApplicationReadyEvent.class, LeadershipAcquired.class})
        void prepare() {}
    }

    static class AnyEvent {
        @LeaderOnly(onStandby = SKIP)
        @EventListener
        void on(ApplicationEvent event) {}
    }

    static class RunnerWithOtherWork implements CommandLineRunner {
        @Override
        public void run(String... arguments) {}

        @LeaderOnly(onStandby = SKIP)
        public void run(int batch) {}
    }
}
