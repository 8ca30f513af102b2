package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderLifecycle.ALL_WORK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class PausedWorkTest {

    private final LeaseStore leases = MemoryStores.lease();
    private final StateStore states = MemoryStores.state();
    private final FakeContainer queue = new FakeContainer("queue");
    private final FakeContainer other = new FakeContainer("other");

    @Test
    void aPausedListenerIsHealthyAndTheOthersGoOn(CapturedOutput log) {
        try (Replica leader = lead("lease.on-listener-stop=step-down")) {
            assertThatThrownBy(() -> lifecycle(leader).pause("Queue"))
                    .isInstanceOf(NoSuchElementException.class)
                    .hasMessageContaining("[*, other, queue]");
            lifecycle(leader).pause("queue");
            await().until(() -> !queue.isRunning());
            queue.start();
            await().until(() -> !queue.isRunning());

            assertThat(leader.listeners().stopped()).isEmpty();
            assertThat(health(leader)).isEqualTo("UP");
            assertThat(lifecycle(leader).resume("queue")).isTrue();
            await().until(queue::isRunning);
            assertThat(other.calls()).hasSize(1);
            assertThat(leader.lease().requireEpoch()).isOne();
            assertThat(log).containsOnlyOnce("has paused [queue]").containsOnlyOnce("has resumed [queue]");
        }
    }

    @Test
    void pausesSurviveARestartAndEndSeparately() {
        try (Replica leader = lead()) {
            lifecycle(leader).pause("queue");
            lifecycle(leader).pause(ALL_WORK);
        }
        int calls = queue.calls().size();
        try (Replica leader = lead()) {
            assertThat(lifecycle(leader).resume("other")).isFalse();
            assertThat(other.isRunning()).isFalse();

            lifecycle(leader).resume(ALL_WORK);
            await().until(other::isRunning);
            assertThat(lifecycle(leader).pauses()).containsOnlyKeys("queue");
            assertThat(queue.calls()).hasSize(calls);
            assertThat(leader.lease().state().entries()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void aPauseEndsTheFailuresOfAListener() {
        queue.onStart(() -> {
            throw new IllegalStateException("No broker");
        });
        try (Replica leader = start(List.of("lease.start-attempts=1000"), queue, other)) {
            await().until(() -> leader.listeners().startFailure() != null);
            await().until(() -> lifecycle(leader).pause("queue"));
            int calls = queue.calls().size();
            await().until(() -> leader.listeners().stage() == Stage.STARTED);

            Renewals.awaitSome(leader.lease());
            assertThat(queue.calls()).hasSize(calls);
            assertThat(health(leader)).isEqualTo("UP");
        }
    }

    @Test
    @Tag("slow")
    void aResumeEndsThePauseOfTheInstancesThatHaveStartedBeforeIt() {
        FakeContainer second = new FakeContainer("queue");
        try (Replica leader = lead("lease.start-paused=true");
                Replica standby = start(List.of("lease.start-paused=true"), second)) {
            assertThat(queue.calls()).isEmpty();
            assertThat(lifecycle(standby).pauses()).isEmpty();
            assertThatThrownBy(() -> lifecycle(standby).resume(ALL_WORK)).isInstanceOf(NotHolderException.class);
            lifecycle(leader).resume(ALL_WORK);
            await().until(queue::isRunning);
            leader.lease().rest(Duration.ofDays(1));
            await().until(second::isRunning);
        }
        try (Replica copy = lead("lease.start-paused=true")) {
            assertThat(lifecycle(copy).pauses()).containsOnlyKeys(ALL_WORK);
            assertThat(queue.isRunning()).isFalse();
        }
    }

    @Test
    @Tag("slow")
    void theLogNamesStartPausedOnlyIfItCausesThePause(CapturedOutput log) {
        try (Replica leader = lead("lease.start-paused=true");
                Replica standby = start(List.of("lease.start-paused=true"), new FakeContainer("queue"))) {
            assertThat(log).contains("[*] is paused until it is resumed, because lease.start-paused is true");
            lifecycle(leader).resume(ALL_WORK);
            lifecycle(leader).pause("queue");

            leader.lease().rest(Duration.ofDays(1));

            await().until(standby.lease()::isHeld);
            await().untilAsserted(() -> assertThat(log).contains("[queue] is paused until it is resumed"));
            assertThat(log).containsOnlyOnce("because lease.start-paused");
        }
    }

    @Test
    @Tag("slow")
    void aLeaseWithoutAStateRefusesAPause() {
        try (Replica leader = Replica.start(leases, queue)) {
            await().until(queue::isRunning);
            assertThatThrownBy(() -> lifecycle(leader).pause("queue")).hasMessageContaining("lease.state.store");
        }
    }

    private Replica lead(String... properties) {
        Replica leader = start(List.of(properties), queue, other);
        await().until(() -> leader.listeners().stage() == Stage.STARTED);
        return leader;
    }

    private Replica start(List<String> properties, FakeContainer... containers) {
        return Replica.start(
                leases,
                context -> {
                    TestPropertyValues.of(properties).applyTo(context);
                    context.registerBean(StateStore.class, () -> states);
                },
                containers);
    }

    private static LeaderLifecycle lifecycle(Replica replica) {
        return replica.context().getBean(LeaderLifecycle.class);
    }

    private static String health(Replica replica) {
        return Objects.requireNonNull(replica.context()
                        .getBean("leaseHealthIndicator", HealthIndicator.class)
                        .health())
                .getStatus()
                .getCode();
    }
}
