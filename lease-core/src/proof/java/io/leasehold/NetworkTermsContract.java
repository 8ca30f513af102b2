package io.leasehold;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.faults.FaultProxy;
import io.leasehold.state.StateFenceException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What every store on a server promises to its terms while the network loses, delays or drips, or the server cannot be
 * reached. Each such back end runs it through a proxy before a real server, beside a handle that goes to the server directly.
 */
public abstract class NetworkTermsContract extends TermEndsContract {

    /** The longest timeout that every store allows. */
    private static final Duration PATIENT_CALL = Duration.ofSeconds(10);

    /** Where a process is while it is paused. */
    enum Pause {
        BEFORE_A_WRITE,
        AFTER_A_WRITE
    }

    /** How a call fails to get its answer. */
    enum Stall {
        HANG,
        DRIP
    }

    FaultProxy proxy;
    Handle direct;
    Handle proxied;

    /** The name of the lease, which every read and write contains. */
    protected abstract String name();

    /** The port of the server on this host. */
    protected abstract int serverPort() throws Exception;

    /** A handle on the one lease of a test, by way of a port; its calls end after the time given. */
    protected abstract Handle newHandle(int port, Duration timeout) throws Exception;

    /** Whether a watch of this store hears of a hand-over on a connection of its own, where the proxy can tell notices apart. */
    protected boolean tellsOfHandOvers() {
        return true;
    }

    @Override
    protected final Handle newHandle() throws Exception {
        return newHandle(serverPort(), PATIENT_CALL);
    }

    @BeforeEach
    void connect() throws Exception {
        proxy = new FaultProxy(serverPort());
        direct = open();
        proxied = newHandle(proxy.port(), PATIENT_CALL);
    }

    @AfterEach
    void disconnect() throws Exception {
        // Without its server the test is skipped before there is anything to close.
        if (proxied != null) {
            proxy.heal();
            proxied.close();
            proxy.close();
        }
    }

    static LeaseRecord write(LeaseStore store, LeaseRecord record) throws LeaseStoreException {
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    final @Nullable LeaseRecord there() throws LeaseStoreException {
        return direct.leases().read().record();
    }

    final void stall(Stall stall) {
        switch (stall) {
            case HANG -> proxy.swallowReplies();
            case DRIP -> proxy.drip(Duration.ofMillis(250));
        }
    }

    private LeaderLease start(Handle handle, LeaseListener... listeners) {
        return time.start(handle.leases(), handle.states(), listeners);
    }

    private void passUntilSucceeded(LeaderLease leader, LeaderLease successor) {
        time.passUntil(successor::isHeld);
        assertThat(leader.isHeld()).as("two leaders").isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void aTermEndsByItsDeadlineWhileEveryCallStallsForThreeTtls(Stall stall) throws Exception {
        LeaderLease cutOff = start(proxied);
        LeaderLease standby = start(direct);
        assertThat(cutOff.requireEpoch()).isOne();
        time.stopWaitingFor(cutOff);
        stall(stall);
        time.pass(RENEW);
        await().until(() -> proxy.repliesLost() > 0 || proxy.hasDripped());
        assertThat(standby.isHeld()).isFalse();
        time.assertDuring(TTL.minus(RENEW), () -> !(cutOff.isHeld() && standby.isHeld()));
        assertThat(cutOff.isHeld()).isFalse();
        passUntilSucceeded(cutOff, standby);
        // Not always 2: the stalled renewal can reach a slow server just before the standby's first claim.
        long epoch = standby.requireEpoch();
        assertThat(epoch).isGreaterThan(1);
        time.assertDuring(TTL.multipliedBy(2), () -> standby.requireEpoch() == epoch && !cutOff.isHeld());
        proxy.heal();
        time.waitFor(cutOff);
        standby.close();
        passUntilSucceeded(standby, cutOff);
        assertThat(cutOff.requireEpoch()).isGreaterThan(epoch);
    }

    /** Returns when the lease has failed to reconnect, and two ttl have passed. */
    private void outage(LeaderLease lease) {
        int refused = proxy.refused();
        time.stopWaitingFor(lease);
        proxy.down();
        time.passUntil(() -> proxy.refused() > refused);
        time.pass(TTL.multipliedBy(2));
        assertThat(lease.isHeld()).isFalse();
    }

    @Test
    void aServerThatIsDownForTwoTtlsFiveTimesIsLedFromAgainWithoutARestart() {
        LeaderLease lease = start(proxied);
        for (int outage = 0; outage < 5; outage++) {
            long before = lease.requireEpoch();
            outage(lease);
            proxy.up();
            time.waitFor(lease);
            time.passUntil(lease::isHeld);
            assertThat(lease.requireEpoch()).isGreaterThan(before);
            String epoch = Long.toString(lease.requireEpoch());
            await().ignoreExceptions().untilAsserted(() -> lease.state().commit("epoch", epoch));
            assertThat(direct.states().snapshot()).containsEntry("epoch", epoch);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aHolderPausedPastItsTtlInTheMiddleOfACallOverwritesNothing(Pause pause) throws Exception {
        HookedLeaseStore hooked = new HookedLeaseStore(proxied.leases());
        LeaderLease paused = time.start(hooked, proxied.states());
        LeaderLease standby = start(direct);
        try (Gate gate = new Gate()) {
            switch (pause) {
                case BEFORE_A_WRITE -> hooked.beforeWrite = gate::pass;
                case AFTER_A_WRITE -> hooked.afterWrite = gate::pass;
            }
            time.stopWaitingFor(paused);
            time.pass(RENEW);
            gate.awaitReached();
            passUntilSucceeded(paused, standby);
            standby.state().commit("orders", "2");
            LeaseRecord successors = Objects.requireNonNull(there());
            gate.open();
            time.waitFor(paused);
            assertThat(there()).isEqualTo(successors);
            time.assertDuring(TTL, () -> standby.isHeld() && paused.status().phase() == Phase.STANDBY);
            assertThat(direct.states().snapshot()).isEqualTo(Map.of("orders", "2"));
        }
    }

    @Test
    void aReleaseWhoseNotificationIsLostIsFoundByTheNextPoll() {
        LeaderLease holder = start(direct);
        LeaderLease standby = start(proxied);
        assertThat(holder.isHeld()).isTrue();
        proxy.swallowNotices();
        holder.close();
        await().until(() -> (proxy.repliesLost() > 0) == tellsOfHandOvers());
        time.pass(RENEW);
        assertThat(standby.requireEpoch()).isEqualTo(2);
    }

    @Test
    void anUnknownLeaderIsReplacedATtlAfterItsLastRenewalEvenWithoutNotifications() throws Exception {
        LeaseRecord record =
                write(direct.leases(), new LeaseRecord("no-pod-of-now", "1", 1, 0, TTL, Instant.now(), false));
        LeaderLease standby = start(proxied);
        proxy.swallowNotices();
        for (int sequence = 1; sequence <= 3; sequence++) {
            write(direct.leases(), record.renewed(sequence, TTL, record.expiresAt()));
            time.pass(TTL.minusMillis(1));
            assertThat(standby.isHeld()).isFalse();
        }
        time.pass(RENEW.plusMillis(1));
        assertThat(standby.requireEpoch()).isEqualTo(2);
    }

    @Test
    void afterAnOutageForAllABacklogIsWorkedOnInAConfirmedNewTermOnly() throws Exception {
        Backlog backlog = new Backlog();
        try (FaultProxy others = new FaultProxy(serverPort());
                Handle other = newHandle(others.port(), PATIENT_CALL)) {
            LeaderLease leader = start(proxied, backlog);
            LeaderLease standby = start(other, backlog);
            await().until(() -> backlog.lastDone() > 3);
            Lease old = leader.current().orElseThrow();
            time.stopWaitingFor(standby);
            others.down();
            outage(leader);
            // One commit may still be in flight.
            int done = backlog.epochs().size() + 1;
            time.assertDuring(TTL.multipliedBy(3), () -> !leader.isHeld() && !standby.isHeld());
            assertThat(backlog.epochs()).hasSizeLessThanOrEqualTo(done).containsOnly(1L);
            proxy.cutNextReply();
            proxy.up();
            time.waitFor(leader);
            time.passUntil(() -> proxy.repliesLost() > 0);
            others.up();
            time.waitFor(standby);
            time.passUntil(() -> leader.isHeld() || standby.isHeld());
            await().until(() -> backlog.epochs().size() > done + 3);
            assertThat(proxy.repliesLost()).isOne();
            long epoch = Objects.requireNonNull(there()).epoch();
            assertThat(backlog.epochs().subList(done, done + 3)).containsOnly(epoch);
            assertThat(epoch).isGreaterThan(1);
            assertThatThrownBy(() -> old.state().commit("orders", "0")).isInstanceOf(NotHolderException.class);
            String id = Objects.requireNonNull(direct.leases().read().leaseId());
            assertThatThrownBy(() -> direct.states().open(1, leader.status().holder(), id))
                    .isInstanceOf(StateFenceException.class);
            assertThat(backlog.failure()).isNull();
            time.closeAll();
        }
    }
}
