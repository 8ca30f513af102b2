package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.support.ManualScheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A slow listener of {@link LeadershipAcquired} costs no run, and doesn't block the scheduler. */
@NullMarked
class SlowPreparationTest {

    private final JobCluster cluster = new JobCluster();

    static class Cache {
        final CompletableFuture<Boolean> loading = new CompletableFuture<>();
        final CompletableFuture<Boolean> loaded = new CompletableFuture<>();

        @EventListener(LeadershipAcquired.class)
        void load() {
            loading.complete(true);
            loaded.join();
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Two times of the job pass. */
    private JobCluster.Instance prepareSlowly(Class<?> job, Consumer<JobCluster.Instance> meanwhile) {
        JobCluster.Instance leader = cluster.start(new ManualScheduler(at("01 01:30")), job, Cache.class);
        Cache cache = leader.context().getBean(Cache.class);
        try {
            cache.loading.join();
            leader.runUntil("01 03:10");
            assertThat(cluster.attempts()).isEmpty();
            meanwhile.accept(leader);
        } finally {
            cache.loaded.complete(true);
        }
        return leader;
    }

    @ParameterizedTest
    @ValueSource(classes = {OverlapTest.Cron.class, OverlapTest.Rate.class})
    void oneRunFollowsThePreparation(Class<?> job) {
        JobCluster.Instance leader = prepareSlowly(job, preparing -> {}).awaitLeading();

        leader.runUntil("01 03:20");

        assertThat(cluster.runs()).containsExactly(at(job == OverlapTest.Cron.class ? "01 02:00" : "01 03:10"));
        assertThat(leader.job().missed()).isZero();
        assertThat(leader.context().getBean(LeaderLifecycle.class).listeners().skippedCalls())
                .isZero();
        leader.runUntil("01 04:30");
        assertThat(cluster.runs()).hasSize(2);
    }

    @Test
    void aRunThatTheListenerHasDeferredFollowsItHoweverLongItTakes() {
        JobCluster.Instance leader =
                cluster.start(new ManualScheduler(at("01 01:30")), OverlapTest.Cron.class, Waking.class, Cache.class);
        Cache cache = leader.context().getBean(Cache.class);
        try {
            cache.loading.join();
            leader.context().getBean(TestClock.class).advance(Duration.ofSeconds(15));
        } finally {
            cache.loaded.complete(true);
        }

        await().until(() -> cluster.runs().size() == 1);
    }

    record Waking(@Qualifier("job") Runnable job, TransactionTemplate transactions) {
        @Order(0)
        @EventListener(LeadershipAcquired.class)
        void wake() {
            transactions.executeWithoutResult(status ->
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            job.run();
                        }
                    }));
        }
    }

    @Test
    void theNextLeaderRunsWhatAPreparationThatNeverEndedHasPostponed() {
        prepareSlowly(OverlapTest.Cron.class, leader -> leader.lease().rest(Duration.ofDays(1)))
                .rest()
                .stop();

        cluster.lead("01 03:11", OverlapTest.Cron.class).runUntil("01 03:20");

        assertThat(cluster.runs()).containsExactly(at("01 03:00"));
    }

    @Test
    void noRunFollowsIfTheLeaderHasSteppedDown() {
        prepareSlowly(OverlapTest.Cron.class, leader -> leader.lease().rest(Duration.ofDays(1)))
                .rest()
                .runUntil("01 03:20");

        assertThat(cluster.attempts()).isEmpty();
    }
}
