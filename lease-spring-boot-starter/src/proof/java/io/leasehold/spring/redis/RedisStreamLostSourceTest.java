package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.LostSourceContract;
import io.leasehold.spring.support.Replica;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.RedisConnectionFailureException;

@NullMarked
@Tag("full")
class RedisStreamLostSourceTest extends LostSourceContract {
    private static final RedisStreamTechnology REDIS = new RedisStreamTechnology();

    RedisStreamLostSourceTest() {
        super(REDIS);
    }

    @Override
    protected FaultProxy newRoute() throws IOException {
        return new FaultProxy(REDIS.port());
    }

    /** A read without a connection waits for this timeout, which must pass within half a ttl of the test clock. */
    @Override
    protected List<String> connectingTo(int port) {
        return List.of("spring.data.redis.port=" + port, "spring.data.redis.timeout=600ms");
    }

    @Test
    void theStandbyTakesOverFromASilentSource() {
        theStandbyTakesOverIfTheSourceGoesSilent();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anIdleStreamWhoseReadsTimeOutIsLeftAloneWithAWarning(CapturedOutput output) {
        ListeningReplica leader = startLeader((lease, text) -> {}, "default-poll=true");

        assertThatItIsLeftAlone(leader, () -> {
            int before = REDIS.errors();
            await().until(() -> REDIS.errors() > before || !leader.lease().isHeld());
        });

        assertThat(output).containsOnlyOnce("Check that spring.data.redis.timeout");
    }

    /** The default of a read request. The container then fails, and is restarted. */
    @Test
    void theStandbyTakesOverIfEachErrorCancelsTheSubscription() {
        theStandbyTakesOverIfTheSourceGoesSilent("cancel-on-error=true");
    }

    /** Like the default timeout of a minute, this one outlasts a ttl of the test clock. */
    @Test
    void theStandbyTakesOverIfEachReadHangsForMoreThanATtl() {
        ListeningReplica leader =
                startLeader((lease, text) -> {}, "cancel-on-error=true", "spring.data.redis.timeout=8s");
        Replica.restingAfterAnOffer(leader.context());
        ListeningReplica standby = start((lease, text) -> {});

        routeOfFirstInstance().swallowReplies();
        advanceUntil(standby.lease()::isHeld);

        publishUntil(() -> !standby.received().done().isEmpty());
        assertThat(leader.listeners().startFailures()).isPositive();
    }

    @Test
    void theFirstRestartSucceedsIfOnlyTheOpenConnectionsAreDead() {
        ListeningReplica leader = startLeader(
                (lease, text) -> {},
                "cancel-on-error=true",
                "default-poll=true",
                "spring.data.redis.timeout=5s",
                "spring.data.redis.lettuce.pool.enabled=false");
        long failures = leader.listeners().startFailures();
        FaultProxy route = routeOfFirstInstance();
        int lost = route.repliesLost();

        // Each read has a new connection, so the fault can fall between two.
        await().until(() -> {
            route.swallowRepliesOfOpenConnections();
            return route.repliesLost() > lost;
        });
        advanceUntil(() -> leader.listeners().startFailures() > failures);
        advanceUntil(() -> !leader.listeners().running().isEmpty());

        int before = leader.received().done().size();
        publishUntil(() -> leader.received().done().size() > before);
        assertThat(leader.listeners().startFailures()).isEqualTo(failures + 1);
    }

    @Test
    void anIdleStreamIsRestartedAfterEachTimeout() {
        ListeningReplica leader =
                start((lease, text) -> {}, "cancel-on-error=true", "default-poll=true", "lease.start-attempts=1000");

        advanceUntil(() -> leader.listeners().startFailures() > 1
                && !leader.listeners().running().isEmpty());

        assertThat(leader.lease().requireEpoch()).isOne();
    }

    @Test
    void aListenerThatCannotReachAnotherRedisIsLeftAlone() {
        ListeningReplica leader = start((lease, text) -> {
            throw new RedisConnectionFailureException("the cache is down");
        });
        Runnable failOnce = () -> {
            int before = leader.received().begun().size();
            publishUntil(() -> leader.received().begun().size() > before);
        };
        failOnce.run();

        assertThatItIsLeftAlone(leader, failOnce);
    }
}
