package io.leasehold.versioned;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.state.StateHead;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Users' back ends hold these keys and bytes. Every later release has to read them, so never edit {@link #STORED}. */
class StoredFormatTest {
    private static final Map<String, String> STORED = Map.of(
            "leases/orders",
            "{\"holder\":\"a\",\"claim\":\"c1\",\"epoch\":7,\"sequence\":3,\"ttl\":\"PT30S\","
                    + "\"expires_at\":\"2026-01-01T00:00:30.123Z\",\"released\":false,\"state\":\"7/1\","
                    + "\"process\":\"p\",\"terms\":\"t\"}",
            "states/orders",
            "{\"lease\":\"map:leases/orders\",\"holder\":\"a\",\"epoch\":7,\"sequence\":1,"
                    + "\"entries\":{\"by\":\"Zoë\",\"offset\":\"17\"}}",
            "states/outbox-partition#12",
            "{\"lease\":\"outbox\",\"holder\":\"b\",\"epoch\":2,\"sequence\":1,\"entries\":{\"offset\":\"4\"}}");

    private static final LeaseRecord LEASE = new LeaseRecord(
            "a",
            "c1",
            7,
            3,
            Duration.ofSeconds(30),
            Instant.parse("2026-01-01T00:00:30.123Z"),
            false,
            new StateVersion(7, 1),
            "p",
            "t");
    private static final String LEASE_ID = "map:leases/orders";
    private static final Map<String, String> ENTRIES = Map.of("offset", "17", "by", "Zoë");

    private final MapStore store = new MapStore();
    private final LeaseStore lease = store.lease("orders");
    private final StateStore state = store.state("orders");
    private final StateStore partition = store.state("outbox-0").partition(12).orElseThrow();

    @Test
    void theStoredValuesAreRead() throws Exception {
        STORED.forEach(store::put);

        assertThat(lease.read().record()).isEqualTo(LEASE);
        assertThat(lease.read().leaseId()).isEqualTo(LEASE_ID);
        assertThat(state.head()).isEqualTo(new StateHead(7, LEASE_ID, new StateVersion(7, 1)));
        assertThat(state.open(8, "b", LEASE_ID).entries()).isEqualTo(ENTRIES);
        assertThat(partition.open(3, "a", "outbox").entries()).isEqualTo(Map.of("offset", "4"));
    }

    @Test
    void theSameValuesAreWrittenSoThatEarlierReleasesReadThem() throws Exception {
        assertThat(lease.replace(lease.read(), LEASE)).isEqualTo(WriteOutcome.CONFIRMED);
        state.open(7, "a", LEASE_ID).write(ENTRIES);
        partition.open(2, "b", "outbox").write(Map.of("offset", "4"));

        assertThat(store.texts()).isEqualTo(STORED);
    }

    @Test
    void fieldsOfALaterReleaseAreIgnored() throws Exception {
        STORED.forEach((key, text) -> store.put(key, "{\"later\":[1]," + text.substring(1)));

        assertThat(lease.replace(lease.read(), LEASE.released(4))).isEqualTo(WriteOutcome.CONFIRMED);
        assertThat(state.open(8, "b", LEASE_ID).entries()).isEqualTo(ENTRIES);
    }
}
