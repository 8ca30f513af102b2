package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** A class that the filter wrongly rules out would run on every instance. */
class CandidateClassesTest {
    private final CandidateClasses candidates = new CandidateClasses();

    @ParameterizedTest
    @ValueSource(
            classes = {
                OnPrivateMethod.class,
                OnClass.class,
                FromSuperclass.class,
                FromDistantInterface.class,
                Composed.class,
                ScheduledTwice.class
            })
    void anAnnotationAnywhereInTheHierarchyCounts(Class<?> type) {
        assertThat(candidates.contains(type)).isTrue();
    }

    @Test
    void otherAnnotationsDoNotCount() {
        assertThat(candidates.contains(Ordinary.class)).isFalse();
    }

    static class OnPrivateMethod {
        @LeaderOnly
        @SuppressWarnings("UnusedMethod")
        private void run() {}
    }

    @LeaderOnly
    static class OnClass {}

    static class FromSuperclass extends OnClass {}

    interface Job {
        @LeaderOnly
        void run();
    }

    interface NightlyJob extends Job {}

    abstract static class BaseJob implements NightlyJob {}

    static class FromDistantInterface extends BaseJob {
        @Override
        public void run() {}
    }

    @LeaderOnly
    @Retention(RetentionPolicy.RUNTIME)
    @interface OnLeader {}

    static class Composed {
        @OnLeader
        void run() {}
    }

    static class ScheduledTwice {
        @Scheduled(fixedDelay = 1)
        @Scheduled(fixedDelay = 2)
        void run() {}
    }

    @Component
    static class Ordinary {
        @Bean
        String text() {
            return "";
        }
    }
}
