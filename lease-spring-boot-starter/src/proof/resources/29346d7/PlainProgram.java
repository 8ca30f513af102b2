package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.InvalidSettingException;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileLeaseStore;
import io.leasehold.file.FileStateStore;
import io.leasehold.file.FileStoreOptions;
import io.leasehold.jdbc.JdbcLeaseStore;
import io.leasehold.jdbc.JdbcStateStore;
import io.leasehold.jdbc.JdbcStoreOptions;
import io.leasehold.kubernetes.KubernetesApi;
import io.leasehold.kubernetes.KubernetesLeaseStore;
import io.leasehold.kubernetes.KubernetesStateStore;
import io.leasehold.kubernetes.KubernetesStoreOptions;
import io.leasehold.memory.MemoryLeaseStore;
import io.leasehold.memory.MemoryStateStore;
import io.leasehold.redis.RedisConnections;
import io.leasehold.redis.RedisLeaseStore;
import io.leasehold.redis.RedisStateStore;
import io.leasehold.redis.RedisStoreOptions;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.UnsuitableStoreException;
import io.lettuce.core.RedisURI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

/** Uses lease-core with the API of release 29346d7. */
class PlainProgram {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    static void memory() {
        handOver(new MemoryLeaseStore(), new MemoryStateStore());
    }

    static void files(Path directory) {
        assertThatThrownBy(() -> FileLeaseStore.open(directory.resolve("missing"), "orders", new FileStoreOptions(false, false)))
                .isInstanceOf(UnsuitableStoreException.class);
        handOver(
                FileLeaseStore.open(directory.resolve("lease"), "orders", FileStoreOptions.DEFAULTS),
                FileStateStore.open(directory.resolve("state"), "orders", new FileStoreOptions(true, true)));
    }

    static void database() throws Exception {
        var database = new EmbeddedDatabaseBuilder()
                .setType(EmbeddedDatabaseType.H2)
                .generateUniqueName(true)
                .addScript("io/leasehold/jdbc/schema-h2.sql")
                .build();
        var options = new JdbcStoreOptions("lease", JdbcStoreOptions.DEFAULTS.stateTable(), TIMEOUT, false);
        try (JdbcLeaseStore leases = JdbcLeaseStore.open(database, "orders", options)) {
            leases.check();
            var missing = new JdbcStoreOptions("lease", "missing", TIMEOUT, false);
            assertThatThrownBy(JdbcStateStore.open(database, "orders", missing)::check).isInstanceOf(UnsuitableStoreException.class);
            handOver(leases, JdbcStateStore.open(database, "orders", options));
        } finally {
            database.shutdown();
        }
    }

    static void redis(int port) {
        var options = new RedisStoreOptions("shop:", TIMEOUT);
        try (RedisConnections connections = RedisConnections.to(RedisURI.create("127.0.0.1", port))) {
            RedisLeaseStore leases = new RedisLeaseStore(connections, "orders", options);
            assertThat(leases.location()).contains("shop:{orders}");
            handOver(leases, new RedisStateStore(connections, "orders", options));
        }
    }

    static void kubernetes(KubernetesClient client) {
        try (KubernetesApi api = KubernetesApi.of(client, new KubernetesStoreOptions(null, TIMEOUT))) {
            handOver(new KubernetesLeaseStore(api, "orders"), new KubernetesStateStore(api, "orders"));
        }
    }

    static void invalidSetting() {
        try {
            LeaseSettings.builder("orders").ttl(Duration.ZERO).build();
            throw new AssertionError("A ttl of zero was accepted");
        } catch (UnsuitableStoreException e) {
            throw new AssertionError("A setting is not a store", e);
        } catch (InvalidSettingException e) {
            assertThat(e.setting()).isEqualTo("ttl");
            assertThat(e).hasMessage(e.problem() + " " + e.action());
        }
    }

    static void fencedCommit() {
        StateStore states = new MemoryStateStore();
        StateSession stale = states.open(1, "a", "id");
        states.open(2, "b", "id");
        assertThatThrownBy(() -> stale.write(Map.of("orders", "1")))
                .isInstanceOfSatisfying(StateFenceException.class, e -> assertThat(e.ownEpoch()).isOne());
    }

    static void ownLeaderState() {
        Map<String, String> stored = new HashMap<>();
        LeaderState fake = new LeaderState() {
            public Optional<String> get(String key) {
                return Optional.ofNullable(stored.get(key));
            }

            public Map<String, String> entries() {
                return stored;
            }

            public void commit(Map<String, String> entries, Set<String> removals) {
                stored.putAll(entries);
            }

            public long epoch() {
                return 1;
            }
        };
        fake.commit("orders", "1");
        assertThat(fake.get("orders")).contains("1");
    }

    private static void handOver(LeaseStore leases, StateStore states) {
        Duration ttl = Duration.ofHours(1);
        Duration delay = Duration.ofMillis(70);
        LeaseSettings first = LeaseSettings.builder("orders").ttl(ttl).verifyDelay(delay).build();
        LeaseSettings second = new LeaseSettings("orders", "second", ttl, TIMEOUT, TIMEOUT, delay, ttl);
        assertThat(List.of(first.verifyDelay(), second.verifyDelay())).containsOnly(delay);
        try (LeaderLease lease = new LeaderLease(first, leases, states)) {
            lease.start();
            await().until(lease::isHeld);
            lease.state().commit("orders", "17");
        }
        try (LeaderLease lease = new LeaderLease(second, leases, states)) {
            lease.start();
            await().until(lease::isHeld);
            assertThat(lease.requireEpoch()).isEqualTo(2);
            assertThat(lease.state().get("orders")).contains("17");
        }
    }
}
