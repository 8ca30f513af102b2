package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.SurrenderReason;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Replica;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The steps of the tests in which instances lose their source. */
@NullMarked
final class Outages {
    static final int STEPS_PER_TTL = 4;
    private static final Duration STEP = Duration.ofHours(1).dividedBy(STEPS_PER_TTL);

    private Outages() {}

    /** Skips part of a ttl. Waits for a renewal, so that no term expires. */
    static void step(MessagingInstance instance) {
        LeaderLease lease = instance.replica().lease();
        instance.clock().advance(STEP);
        await().until(() -> !lease.isHeld() || lease.status().sinceConfirmed().compareTo(STEP) < 0);
    }

    /** Leaves the clock alone while the listeners start or stop, because those take real time. */
    static void stepUntil(Callable<Boolean> condition, MessagingInstance... instances) {
        await().pollInterval(Duration.ofMillis(50)).until(() -> {
            if (condition.call()) {
                return true;
            }
            if (Stream.of(instances).allMatch(each -> hasStage(each, Stage.HELD_BACK))) {
                Stream.of(instances).forEach(Outages::step);
            }
            Stream.of(instances).filter(Outages::works).forEach(Outages::step);
            return false;
        });
    }

    static boolean works(MessagingInstance instance) {
        return hasStage(instance, Stage.STARTED)
                && instance.replica().lease().current().filter(Outages::goesOn).isPresent();
    }

    private static boolean goesOn(Lease term) {
        return !term.isSurrendering();
    }

    private static boolean hasStage(MessagingInstance instance, Stage stage) {
        return instance.replica().listeners().stage() == stage;
    }

    /** The leader has lost its source, and the standby hasn't. */
    static void assertTakeOver(MessagingInstance leader, MessagingInstance standby, Runnable publish) {
        Replica.restingAfterAnOffer(leader.replica().context());
        stepUntil(standby.replica().lease()::isHeld, leader);

        await().untilAsserted(() -> assertThat(endsOf(leader)).containsExactly(SurrenderReason.LISTENER_FAILED));
        assertHandles(standby, publish);
    }

    /** Both instances have lost their source. The lease moves there and back, and then stays. */
    static void assertReportAndRecovery(
            MessagingInstance first, MessagingInstance second, Runnable restore, Runnable publish) {
        stepUntil(() -> !endsOf(second).isEmpty() && works(first) && stoppedListeners(first) > 0, first, second);
        assertThat(endsOf(first)).containsExactly(SurrenderReason.LISTENER_FAILED);
        assertThat(first.replica().listeners().startFailure()).contains("no connection");

        restore.run();
        await().until(() -> {
            first.clock().advance(Duration.ofSeconds(1));
            return stoppedListeners(first) == 0;
        });
        assertHandles(first, publish);
    }

    /** Lets five ttls pass. Each step is followed by a wait for something that takes real time. */
    static void assertLeftAlone(MessagingInstance leader, Runnable afterStep) {
        await().until(() -> works(leader));
        for (int i = 0; i < 5 * STEPS_PER_TTL; i++) {
            step(leader);
            afterStep.run();
            assertThat(stoppedListeners(leader)).isZero();
        }
        assertThat(endsOf(leader)).isEmpty();
        assertThat(leader.replica().listeners().startFailures()).isZero();
    }

    static void assertHandles(MessagingInstance instance, Runnable publish) {
        int before = instance.work().stored.size();
        instance.work().proceed();
        publish.run();
        await().until(() -> instance.work().stored.size() > before);
    }

    static List<SurrenderReason> endsOf(MessagingInstance instance) {
        return instance.replica().events().published().stream()
                .filter(LeadershipLost.class::isInstance)
                .map(event -> ((LeadershipLost) event).reason())
                .toList();
    }

    static double stoppedListeners(MessagingInstance instance) {
        MeterRegistry meters = new SimpleMeterRegistry();
        instance.replica().context().getBean("leaseMetrics", MeterBinder.class).bindTo(meters);
        return meters.get("lease.listeners.stopped").gauge().value();
    }
}
