package io.leasehold.versioned;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualTime;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SizeLimitTest {
    private static final int LIMIT = 4096;
    private static final String LEASE = "lease";

    private final MapStore store = new MapStore() {
        @Override
        public long sizeLimit() {
            return LIMIT;
        }
    };

    /** Grows the state as far as a write allows, as concurrent commits can. */
    private Map<String, String> fill() {
        StateSession session = store.state("orders").open(1, "a", LEASE);
        for (int length = LIMIT; length > 0; length--) {
            try {
                session.write(Map.of("text", "x".repeat(length)));
                return session.entries();
            } catch (StateStoreException e) {
                assertThat(e).hasMessageContaining("Nothing was written");
            }
        }
        throw new AssertionError("Nothing fits");
    }

    @Test
    void aCommitThatIsTooLargeIsRefusedAndTheTermContinues() {
        LeaseSettings settings = LeaseSettings.builder("orders").build();
        try (LeaderLease lease = new ManualTime().lease(settings, store.lease("orders"), store.state("orders"))) {
            lease.start();
            await().until(lease::isHeld);
            lease.state().commit("offset", "1");

            assertThatThrownBy(() -> lease.state().commit("text", "x".repeat(LIMIT)))
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("Nothing was written");

            lease.state().commit("other", "2");
            assertThat(store.state("orders").snapshot()).isEqualTo(Map.of("offset", "1", "other", "2"));
        }
    }

    @Test
    void aSuccessorWithALongerIdOpensAFullState() {
        Map<String, String> full = fill();

        StateSession successor = store.state("orders").open(Long.MAX_VALUE, "b".repeat(900), LEASE);

        assertThat(successor.entries()).isEqualTo(full);
    }

    @Test
    @Tag("slow")
    void aFullStateAcceptsCommitsThatDoNotGrowItWhileTheSequenceGetsLonger() {
        int length = fill().getOrDefault("text", "").length();
        StateSession successor = store.state("orders").open(2, "b".repeat(900), LEASE);

        while (successor.version().sequence() < 10_001) {
            successor.write(Map.of("text", "y".repeat(length)));
        }

        assertThatThrownBy(() -> successor.write(Map.of("text", "z".repeat(length + 1))))
                .hasMessageContaining("Nothing was written");
        assertThat(store.state("orders").snapshot()).isEqualTo(Map.of("text", "y".repeat(length)));
    }

    @Test
    void aFullStateIsWrittenAgainAfterItWasDeleted() {
        Map<String, String> full = fill();
        StateSession successor = store.state("orders").open(2, "b".repeat(900), LEASE);
        store.delete("states/orders");

        successor.verify();

        assertThat(store.state("orders").snapshot()).isEqualTo(full);
    }
}
