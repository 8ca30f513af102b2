package io.leasehold.versioned;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.released;
import static io.leasehold.store.LeaseRecords.renewed;
import static io.leasehold.store.WriteOutcome.CONFIRMED;
import static io.leasehold.store.WriteOutcome.SUPERSEDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionedLeaseStoreTest {
    private static final String KEY = "leases/orders";
    private static final LeaseRecord FIRST = claim("a", 1);

    private final RetryingStore store = new RetryingStore();
    private final LeaseStore leader = store.lease("orders");
    private final LeaseStore standby = store.lease("orders");

    private LeaseSnapshot claimed() throws LeaseStoreException {
        assertThat(leader.replace(leader.read(), FIRST)).isEqualTo(CONFIRMED);
        return leader.read();
    }

    @Test
    void aClaimARenewalAndAReleaseAreOneWriteEachAndNoRead() throws Exception {
        LeaseSnapshot empty = leader.read();
        store.takeCalls();
        LeaseRecord second = renewed(FIRST);

        for (LeaseRecord next : List.of(FIRST, second, renewed(second), released(renewed(second)))) {
            assertThat(leader.replace(empty, next)).isEqualTo(CONFIRMED);
            assertThat(store.takeCalls()).containsExactly("write " + KEY);
        }
    }

    @Test
    void aStoredClaimThatIsReportedAsAConflictIsConfirmedAndCanBeRenewed() throws Exception {
        LeaseSnapshot empty = leader.read();
        store.reportNextWriteAsConflict(() -> null);

        assertThat(leader.replace(empty, FIRST)).isEqualTo(CONFIRMED);

        assertThat(standby.replace(empty, claim("b", 1))).isEqualTo(SUPERSEDED);
        assertThat(leader.replace(empty, renewed(FIRST))).isEqualTo(CONFIRMED);
        assertThat(standby.read().record()).isEqualTo(renewed(FIRST));
    }

    @Test
    void aStoredRenewalThatIsReportedAsAConflictIsConfirmedAndCanBeRenewed() throws Exception {
        LeaseSnapshot own = claimed();
        store.reportNextWriteAsConflict(() -> null);

        assertThat(leader.replace(own, renewed(FIRST))).isEqualTo(CONFIRMED);

        assertThat(standby.read().record()).isEqualTo(renewed(FIRST));
        assertThat(leader.replace(own, renewed(renewed(FIRST)))).isEqualTo(CONFIRMED);
        assertThat(standby.read().record()).isEqualTo(renewed(renewed(FIRST)));
    }

    @Test
    void aStoredReleaseThatIsReportedAsAConflictIsConfirmed() throws Exception {
        LeaseSnapshot own = claimed();
        store.reportNextWriteAsConflict(() -> null);

        assertThat(leader.replace(own, released(FIRST))).isEqualTo(CONFIRMED);

        assertThat(standby.read().record()).isEqualTo(released(FIRST));
    }

    @Test
    void aWriteThatIsReportedAsAConflictNeverReplacesASuccessorThatCameMeanwhile() throws Exception {
        LeaseSnapshot own = claimed();
        store.reportNextWriteAsConflict(() -> standby.replace(standby.read(), claim("b", 2)));

        assertThat(leader.replace(own, renewed(FIRST))).isEqualTo(SUPERSEDED);

        assertThat(standby.read().record()).isEqualTo(claim("b", 2));
    }

    @Test
    void aRenewalSucceedsAfterTheSameBytesGotAnotherVersion() throws Exception {
        LeaseSnapshot own = claimed();
        store.put(KEY, own.contents());

        assertThat(leader.replace(own, renewed(FIRST))).isEqualTo(CONFIRMED);

        assertThat(standby.read().record()).isEqualTo(renewed(FIRST));
    }

    @Test
    void aRenewalWritesADeletedLeaseAgain() throws Exception {
        LeaseSnapshot own = claimed();
        store.delete(KEY);

        assertThat(leader.replace(own, renewed(FIRST))).isEqualTo(CONFIRMED);

        assertThat(standby.read().record()).isEqualTo(renewed(FIRST));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "secret", "{}", "{\"holder\":\"secret\",\"epoch\":7"})
    void aDamagedLeaseIsReportedAndNeverReplaced(String damage) throws Exception {
        LeaseSnapshot empty = standby.read();
        LeaseSnapshot own = claimed();
        store.put(KEY, damage);

        assertThatThrownBy(() -> leader.replace(own, renewed(FIRST))).isInstanceOf(LeaseStoreException.class);
        assertThatThrownBy(() -> standby.replace(empty, claim("b", 1))).isInstanceOf(LeaseStoreException.class);
        assertThatThrownBy(standby::read)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContainingAll("map:" + KEY, "damaged", "restored or deleted")
                .hasMessageNotContaining("secret");
        assertThat(store.texts()).containsEntry(KEY, damage);

        store.delete(KEY);
        assertThat(standby.replace(standby.read(), claim("b", 2))).isEqualTo(CONFIRMED);
    }

    @Test
    void theLeasesOfOneBackEndAreReadInOneRequestThatIsNeverEmpty() throws Exception {
        List<List<String>> requests = new ArrayList<>();
        MapStore batching = new MapStore() {
            @Override
            public List<@Nullable VersionedValue> readAll(List<String> keys) throws Exception {
                requests.add(keys);
                return super.readAll(keys);
            }
        };
        LeaseStore first = batching.lease("a-0");
        LeaseSnapshot elsewhere = claimed();

        assertThat(first.readAll(List.of(first, leader, batching.lease("a-1"))))
                .hasSize(3)
                .element(1)
                .isEqualTo(elsewhere);
        assertThat(first.readAll(List.of(MemoryStores.lease()))).hasSize(1);

        assertThat(requests).containsExactly(List.of("leases/a-0", "leases/a-1"));
    }

    @Test
    void aReadAllThatOmitsMissingKeysIsReported() throws Exception {
        MapStore omitting = new MapStore() {
            @Override
            public List<@Nullable VersionedValue> readAll(List<String> keys) throws Exception {
                List<@Nullable VersionedValue> values = super.readAll(keys);
                values.removeIf(value -> value == null);
                return values;
            }
        };
        LeaseStore first = omitting.lease("a-0");
        LeaseStore second = omitting.lease("a-1");
        assertThat(second.replace(second.read(), FIRST)).isEqualTo(CONFIRMED);

        assertThatThrownBy(() -> first.readAll(List.of(first, second)))
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("1 values for 2 keys");
    }
}
