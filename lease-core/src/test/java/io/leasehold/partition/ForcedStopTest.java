package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** A store has forced a member lease to stop. */
@NullMarked
class ForcedStopTest {

    @Test
    void theMemberLeaseIsRenewedUntilItsActionHangs() {
        List<LeaderLease> members = new CopyOnWriteArrayList<>();
        LeaseSettings settings = LeaseSettings.builder("feeds")
                .ttl(Duration.ofHours(1))
                .renewInterval(Duration.ofMillis(100))
                .drainTimeout(Duration.ZERO)
                .build();
        try (MemoryCluster cluster = new MemoryCluster();
                Partitions partitions = new Partitions(
                        settings, 1, 1, member -> cluster.stores(member.name()), new Partitions.Handler() {})) {
            partitions.prepareLeases(members::add);
            partitions.start();
            MemoryCluster.awaitHeld(partitions, 1);
            Term term = Terms.of(members.get(0).current().orElseThrow());

            partitions.forEach("work", partition -> {
                term.drain(SurrenderReason.UNCONFIRMED);
                assertThat(term.drainLimitPassed()).isFalse();

                partitions.reportStuckAfter(Duration.ofMillis(1));
                await().until(term::drainLimitPassed);
            });

            assertThat(term.reason()).isEqualTo(SurrenderReason.UNCONFIRMED);
        }
    }
}
