package io.leasehold.versioned;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionedStateStoreTest {
    private static final String KEY = "states/orders";
    private static final String LEASE = "lease";

    private final RetryingStore store = new RetryingStore();
    private final StateStore leader = store.state("orders");
    private final StateStore standby = store.state("orders");

    @Test
    void aCommitIsOneWriteAndNoRead() {
        StateSession session = leader.open(1, "a", LEASE);
        store.takeCalls();

        for (String offset : new String[] {"1", "2", "3"}) {
            session.write(Map.of("offset", offset));
            assertThat(store.takeCalls()).containsExactly("write " + KEY);
        }
    }

    @Test
    void aStoredOpenThatIsReportedAsAConflictInheritsTheStateAndFences() {
        StateSession former = leader.open(1, "a", LEASE);
        former.write(Map.of("offset", "1"));
        store.reportNextWriteAsConflict(() -> null);

        StateSession session = standby.open(2, "b", LEASE);

        assertThat(session.entries()).isEqualTo(Map.of("offset", "1"));
        assertThatThrownBy(() -> former.write(Map.of("offset", "9"))).isInstanceOf(StateFenceException.class);
        session.write(Map.of("offset", "2"));
        assertThat(leader.snapshot()).isEqualTo(Map.of("offset", "2"));
    }

    @Test
    void aStoredCommitThatIsReportedAsAConflictIsAcknowledged() {
        StateSession session = leader.open(1, "a", LEASE);
        store.reportNextWriteAsConflict(() -> null);

        session.write(Map.of("offset", "1"));

        assertThat(standby.snapshot()).isEqualTo(Map.of("offset", "1"));
        session.verify();
        session.write(Map.of("offset", "2"));
        assertThat(standby.open(2, "b", LEASE).entries()).isEqualTo(Map.of("offset", "2"));
    }

    @Test
    void aCommitThatIsReportedAsAConflictNeverReplacesASuccessorThatCameMeanwhile() {
        StateSession session = leader.open(1, "a", LEASE);
        store.reportNextWriteAsConflict(() -> {
            StateSession successor = standby.open(2, "b", LEASE);
            successor.write(Map.of("inherited", successor.entries().getOrDefault("offset", "nothing")));
            return null;
        });

        assertThatThrownBy(() -> session.write(Map.of("offset", "1"))).isInstanceOf(StateFenceException.class);

        assertThat(standby.snapshot()).isEqualTo(Map.of("inherited", "1"));
    }

    @Test
    void theLeaderWritesADeletedStateAgain() {
        StateSession session = leader.open(1, "a", LEASE);
        session.write(Map.of("offset", "1"));
        store.delete(KEY);

        session.verify();

        assertThat(standby.snapshot()).isEqualTo(Map.of("offset", "1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "secret", "{}", "{\"entries\":{\"secret\":"})
    void aDamagedStateIsReportedAndNeverReplaced(String damage) {
        StateSession session = leader.open(1, "a", LEASE);
        store.put(KEY, damage);

        assertThatThrownBy(() -> session.write(Map.of("offset", "1"))).isInstanceOf(StateStoreException.class);
        assertThatThrownBy(() -> standby.open(2, "b", LEASE))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContainingAll("map:" + KEY, "damaged", "Restore it")
                .hasMessageNotContaining("secret");
        assertThat(store.texts()).containsEntry(KEY, damage);
    }
}
