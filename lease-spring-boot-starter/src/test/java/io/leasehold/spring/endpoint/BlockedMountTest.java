package io.leasehold.spring.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** What an operator sees while the store blocks, as a hard NFS mount does. */
@ExtendWith(OutputCaptureExtension.class)
class BlockedMountTest {
    private static final String HANG = "hasn't answered for PT1H";

    private final TestClock clock = TestClock.running();
    private final Mount mount = new Mount();

    @Test
    void theLeaderAndTheStandbyReportIt(CapturedOutput log) {
        try (Replica leader = Replica.start(mount, clock::applyTo)) {
            await().until(leader.lease()::isHeld);
            try (Replica standby = Replica.start(mount, clock::applyTo)) {
                await().until(() -> standby.lease().status().currentHolder() != null);
                assertThat(standbyGauge(standby)).isOne();
                mount.answers = new CompletableFuture<>();
                try {
                    await().until(() -> mount.blocked.get() == 2);
                    clock.advance(leader.lease().settings().ttl());

                    assertUnreachable(standby);
                    assertUnreachable(leader);
                    await().until(() -> count(log, "while a call is blocked") == 2);
                } finally {
                    mount.answers.complete(null);
                }

                await().until(() -> count(log, "the blocked call has returned") == 2);
                await().until(() -> health(standby).getStatus().equals(Status.UP));
                assertThat(count(log, "while a call is blocked")).isEqualTo(2);
            }
        }
    }

    private void assertUnreachable(Replica replica) {
        await().untilAsserted(() -> assertThat(health(replica).getDetails()).containsEntry("role", "standby"));
        assertThat(health(replica).getStatus()).isEqualTo(Status.UNKNOWN);
        assertThat(health(replica).getDetails().get("reason")).asString().contains(HANG);
        assertThat(standbyGauge(replica)).isZero();

        LeaseView page =
                LeaseView.of(replica.context().getBean(LeaderLifecycle.class), null, List.of(), clock.instant());
        assertThat(page.leader()).isNull();
        assertThat(page.instance().readable()).isFalse();
        assertThat(page.instance().failure()).contains(HANG);
    }

    private static long count(CapturedOutput log, String text) {
        return log.getAll().lines().filter(line -> line.contains(text)).count();
    }

    private static Health health(Replica replica) {
        return Objects.requireNonNull(replica.context()
                .getBean("leaseHealthIndicator", HealthIndicator.class)
                .health());
    }

    private static double standbyGauge(Replica replica) {
        MeterRegistry meters = new SimpleMeterRegistry();
        replica.context().getBeanProvider(MeterBinder.class).forEach(binder -> binder.bindTo(meters));
        return meters.get("lease.standby").gauge().value();
    }

    private static final class Mount implements LeaseStore {
        private final LeaseStore store = MemoryStores.lease();
        private final AtomicInteger blocked = new AtomicInteger();
        private volatile CompletableFuture<Void> answers = CompletableFuture.completedFuture(null);

        private void awaitAnswer() {
            CompletableFuture<Void> answer = answers;
            if (!answer.isDone()) {
                blocked.incrementAndGet();
                answer.join();
            }
        }

        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            awaitAnswer();
            return store.read();
        }

        @Override
        public void initialize() throws LeaseStoreException {
            store.initialize();
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            awaitAnswer();
            return store.replace(expected, next);
        }

        @Override
        public String location() {
            return store.location();
        }
    }
}
