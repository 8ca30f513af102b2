package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus;
import io.leasehold.NotHolderException;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import io.lettuce.core.RedisURI;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A master, its replica, and a sentinel that lets the replica succeed it. */
@Tag("servers")
@Timeout(180)
@Tag("full")
class RedisSentinelTest {
    private static final Duration RENEW = Duration.ofMillis(200);
    private static final Duration CALL = Duration.ofSeconds(10);

    @TempDir
    Path directory;

    private final RedisServer master = new RedisServer();
    private final RedisServer replica = new RedisServer();
    private final RedisServer sentinel = new RedisServer();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        master.start();
        replica.start("--replicaof", "127.0.0.1", Integer.toString(master.port()));
        awaitServer().until(() -> replica.command("INFO", "replication").contains("master_link_status:up"));
        Path configuration = Files.writeString(directory.resolve("sentinel.conf"), """
                sentinel monitor main 127.0.0.1 %d 1
                sentinel down-after-milliseconds main 60000
                sentinel failover-timeout main 5000
                """.formatted(master.port()));
        sentinel.startSentinel(configuration);
        // Redis 7 and later: poll often, and do not suspend failovers after a pause of the process.
        sentinel.command("SENTINEL", "DEBUG", "info-period", "200", "publish-period", "200", "tilt-trigger", "60000");
        awaitServer()
                .until(() -> sentinel.command("INFO", "sentinel")
                        .contains("status=ok,address=127.0.0.1:" + master.port() + ",slaves=1"));
    }

    @AfterEach
    void close() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
        sentinel.close();
        replica.close();
        master.close();
    }

    private LeaderLease contender(String prefix) {
        RedisStores stores = RedisStores.to(
                RedisURI.builder()
                        .withSentinel("127.0.0.1", sentinel.port())
                        .withSentinelMasterId("main")
                        .build(),
                new RedisStores.Options("lease:", CALL));
        opened.add(stores);
        LeaderLease lease = new LeaderLease(
                LeaseSettings.builder("orders")
                        .holderPrefix(prefix)
                        .ttl(Duration.ofHours(1))
                        .renewInterval(RENEW)
                        .drainTimeout(Duration.ZERO)
                        .build(),
                stores.lease("orders"),
                stores.state("orders"));
        opened.add(lease);
        lease.start();
        return lease;
    }

    /** Commits if the instance leads, and returns whether the commit was acknowledged. */
    private static boolean commits(LeaderLease lease, String value) {
        if (!lease.isHeld()) {
            return false;
        }
        try {
            lease.state().commit("orders", value);
            return true;
        } catch (StateStoreException | StateFenceException | NotHolderException e) {
            return false;
        }
    }

    /** A sentinel disconnects all clients of a server whose role it changes. */
    private static ConditionFactory awaitServer() {
        return await().ignoreException(UncheckedIOException.class);
    }

    private static String stateOf(RedisServer server) {
        return server.command("HGET", "lease:{orders}:state", "entry:orders");
    }

    private void awaitReplicated(String value) {
        awaitServer().until(() -> stateOf(replica).equals(value));
    }

    private void awaitTheReplicaAsMaster() {
        awaitServer().until(() -> replica.command("INFO", "replication").contains("role:master"));
    }

    /** Checks the new master, because the former one accepts writes for a few more seconds, and these are lost. */
    private void awaitCommitThatIsKept(LeaderLease one, LeaderLease other) {
        awaitServer()
                .until(() -> (commits(one, "18") || commits(other, "18"))
                        && stateOf(replica).equals("18"));
    }

    /** Both may lead for a moment after a failover, so only the renewals of a single leader count. */
    private static void awaitOneLeader(LeaderLease one, LeaderLease other) {
        Map<Long, Set<@Nullable Instant>> confirmations = new HashMap<>();
        await().until(() -> {
            LeaseStatus status = (one.isHeld() ? one : other).status();
            if (one.isHeld() == other.isHeld()) {
                return false;
            }
            Set<@Nullable Instant> ofTerm = confirmations.computeIfAbsent(status.epoch(), epoch -> new HashSet<>());
            ofTerm.add(status.lastConfirmed());
            return ofTerm.size() > 3;
        });
    }

    @Test
    void sentinelsAreAskedForTheMasterAndTheLeaseFollowsItWithItsState() {
        LeaderLease first = contender("first");
        await().until(() -> commits(first, "17"));
        LeaderLease second = contender("second");
        awaitReplicated("17");
        await().until(() -> sentinel.command("SENTINEL", "FAILOVER", "main").equals("+OK"));
        awaitTheReplicaAsMaster();
        awaitCommitThatIsKept(first, second);
        awaitServer().until(() -> master.command("INFO", "replication").contains("role:slave"));
        awaitOneLeader(first, second);
        LeaderLease leader = first.isHeld() ? first : second;
        await().until(() -> commits(leader, "18"));
        leader.stepDown();
        LeaderLease next = leader == first ? second : first;
        await().until(() -> commits(next, "19"));
        assertThat(next.state().get("orders")).contains("19");
    }

    @Test
    void aMasterThatDiesIsFollowedByTheOneThatSentinelsName() {
        LeaderLease first = contender("first");
        await().until(() -> commits(first, "17"));
        LeaderLease second = contender("second");
        awaitReplicated("17");
        master.close();
        assertThat(sentinel.command("SENTINEL", "SET", "main", "down-after-milliseconds", "1000"))
                .isEqualTo("+OK");
        awaitTheReplicaAsMaster();
        awaitCommitThatIsKept(first, second);
        awaitOneLeader(first, second);
    }
}
