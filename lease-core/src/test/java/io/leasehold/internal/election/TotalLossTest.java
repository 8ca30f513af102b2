package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A server returns after more than a ttl, and has lost both the lease and its state. */
@NullMarked
class TotalLossTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    private final Server server = new Server();
    private final ManualClock clock = new ManualClock();
    private final Contender leader = new Contender(
            "a",
            LeaseSettings.builder("orders").ttl(TTL).build(),
            server.lease("orders"),
            server.state("orders"),
            clock);

    private static final class Server implements VersionedStore {
        private final Map<String, VersionedValue> values = new HashMap<>();
        private int writes;

        @Override
        public @Nullable VersionedValue read(String key) {
            return values.get(key);
        }

        @Override
        public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) {
            VersionedValue before = values.get(key);
            if (!Objects.equals(before == null ? null : before.version(), expectedVersion)) {
                return null;
            }
            String version = Integer.toString(++writes);
            values.put(key, new VersionedValue(bytes, version));
            return version;
        }

        @Override
        public String location(String key) {
            return "server:" + key;
        }
    }

    private Map<String, VersionedValue> loseEverything() {
        Map<String, VersionedValue> backup = Map.copyOf(server.values);
        clock.advance(TTL.multipliedBy(2));
        server.values.clear();
        leader.pass(TTL.multipliedBy(4));
        return backup;
    }

    @Test
    void anInstanceThatHasCommittedCheckpointsWaitsForTheRestore() {
        leader.settle();
        leader.lease().state().commit("last", "17");
        leader.pass(TTL);

        Map<String, VersionedValue> backup = loseEverything();

        assertThat(leader.isHeld()).isFalse();
        assertThat(leader.status().toString()).contains("were both lost");

        server.values.putAll(backup);
        leader.pass(TTL.multipliedBy(2));
        assertThat(leader.lease().state().get("last")).contains("17");
    }

    @Test
    void anInstanceWithoutCheckpointsLeadsAgain() {
        leader.settle();
        leader.pass(TTL);

        Map<String, VersionedValue> unused = loseEverything();

        assertThat(leader.isHeld()).isTrue();
    }
}
