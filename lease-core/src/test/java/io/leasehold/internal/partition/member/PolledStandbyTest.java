package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.internal.election.Contender;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The leader of a member lease writes after the standby's last poll, and no notification arrives. */
class PolledStandbyTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);
    private static final Duration CRASH_CHECK = Duration.ofSeconds(1);

    private final ManualClock clock = new ManualClock();
    private final LeaseStore server = MemoryStores.lease();
    private final PolledLeaseStore polled = new PolledLeaseStore(server, () -> {});
    private boolean leaderHasEnded;
    private final Contender leader = contender("leader", server);
    private final Contender standby = contender("standby", polled);

    private Contender contender(String name, LeaseStore store) {
        LeaseStore.CrashDetector detector = new LeaseStore.CrashDetector() {
            @Override
            public String process() {
                return name;
            }

            @Override
            public boolean hasEnded(String process, boolean overdue) {
                return leaderHasEnded;
            }
        };
        LeaseSettings settings =
                LeaseSettings.builder("feeds-0").ttl(TTL).renewInterval(RENEW).build();
        return new Contender(name, settings, store, null, clock, Runnable::run, List.of(detector));
    }

    private void standByAndPoll() throws LeaseStoreException {
        leader.pass(RENEW);
        standby.settle();
        PolledLeaseStore.poll(List.of(polled));
    }

    private void endLeaderProcess() {
        leaderHasEnded = true;
        clock.advance(CRASH_CHECK);
        standby.election.tick();
    }

    @Test
    void aLeaseThatWasReleasedBeforeTheProcessEndedIsClaimedAtOnce() throws LeaseStoreException {
        standByAndPoll();
        leader.election.close();
        leader.settle();
        endLeaderProcess();

        standby.settle();

        assertThat(standby.calls).containsExactly("acquired 2");
    }

    @Test
    void aLeaseThatWasRenewedBeforeACrashIsClaimedAtOnce() throws LeaseStoreException {
        standByAndPoll();
        leader.pass(RENEW);
        endLeaderProcess();

        standby.settle();

        assertThat(standby.calls).containsExactly("acquired 2");
    }

    @Test
    void aLeaseThatHasExpiredOnlyInThePollIsNotClaimed() throws LeaseStoreException {
        standByAndPoll();
        leader.pass(TTL);

        standby.settle();

        assertThat(standby.store.writes).isZero();
    }
}
