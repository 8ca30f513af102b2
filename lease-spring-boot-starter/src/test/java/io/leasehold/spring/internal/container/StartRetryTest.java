package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.SurrenderReason;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;

@ExtendWith(OutputCaptureExtension.class)
class StartRetryTest {
    private final LeaseStore store = MemoryStores.lease();
    private final FakeContainer sound = new FakeContainer("sound");
    private final FakeContainer broken = new FakeContainer("broken");
    private final AtomicInteger failuresLeft = new AtomicInteger(Integer.MAX_VALUE);

    @BeforeEach
    void breakStarts() {
        broken.onStart(() -> {
            if (failuresLeft.getAndDecrement() > 0) {
                throw new IllegalStateException("no such topic");
            }
        });
    }

    @Test
    void aStartThatFailsIsStoppedAndTriedAgainWhileTheOthersRun(CapturedOutput output) {
        failuresLeft.set(2);
        try (Replica replica = Replica.start(store, sound, broken)) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);

            assertThat(broken.calls()).containsExactly("start", "stop", "stopped", "start", "stop", "stopped", "start");
            assertThat(sound.calls()).containsExactly("start");
            assertThat(replica.lease().requireEpoch()).isEqualTo(1);
            assertThat(replica.listeners().startFailures()).isEqualTo(2);
            assertThat(replica.listeners().startFailure()).isNull();
            assertThat(output).containsOnlyOnce("Listener broken failed");
        }
    }

    @Test
    void afterTheLastAttemptNothingRunsAndAnotherReplicaCanTry() {
        LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
        try (Replica replica = Replica.start(store, Replica::restingAfterAnOffer, sound, broken)) {
            await().until(() -> !replica.events().published().isEmpty());
            other.start();
            await().until(other::isHeld);

            assertThat(sound.isRunning()).isFalse();
            assertThat(broken.isRunning()).isFalse();
            // The offer waits for the other container's start.
            assertThat(Collections.frequency(broken.calls(), "start")).isGreaterThanOrEqualTo(5);
            assertThat(replica.listeners().startFailure()).contains("Listener broken failed", "IllegalStateException");
            assertThat(replica.events().published().get(1))
                    .isInstanceOfSatisfying(
                            LeadershipLost.class,
                            lost -> assertThat(lost.reason()).isEqualTo(SurrenderReason.LISTENER_FAILED));
        } finally {
            other.close();
        }
    }

    @Test
    void aSurrenderDoesNotWaitForTheNextAttempt() {
        try (Replica replica = Replica.start(
                store,
                context -> TestPropertyValues.of("lease.start-attempts=1000").applyTo(context),
                broken)) {
            await().until(() -> !broken.calls().isEmpty());

            replica.lease().stepDown();
            await().until(() -> replica.events().published().size() == 2);
            assertThat(replica.events().published().get(1))
                    .isInstanceOfSatisfying(
                            LeadershipLost.class,
                            lost -> assertThat(lost.reason()).isEqualTo(SurrenderReason.STEPPED_DOWN));
            assertThat(broken.isRunning()).isFalse();
        }
    }
}
