package io.leasehold.s3;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A 409 says that another write of the object is still running, and nothing about the condition. */
@Tag("slow")
class BusyObjectTest {
    private static final String STATE = "states/orders";
    private static final String LEASE = "leases/orders";

    /** More than the attempts that a lease or a state makes after refusals. */
    private static final int REFUSALS = 5;

    @AutoClose
    private final FakeS3 server = new FakeS3();

    private final S3Stores stores = server.stores();

    /** Answers the next writes with 409, and then ends the write that was in their way. */
    private void busyUntil(String key, Runnable end) {
        AtomicInteger writes = new AtomicInteger();
        server.refuse("PUT " + key, 409, "ConditionalRequestConflict");
        server.beforeEachRequest(request -> {
            if (request.equals("PUT " + key) && writes.getAndIncrement() == REFUSALS) {
                server.heal();
                end.run();
            }
        });
    }

    /** Returns the effect of a write that is taken back for now, as if it were still running. */
    private Runnable delay(String key, Runnable write) {
        String before = server.text(key);
        write.run();
        String after = server.text(key);
        server.put(key, before);
        return () -> server.put(key, after);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitWaitsForTheOwnSlowCommit(boolean slowOneIsStored) {
        StateSession session = stores.state("orders").open(1, "a", "lease-1");
        Runnable slow = delay(STATE, () -> {
            server.storeNextWriteAndAnswer(504, "GatewayTimeout");
            assertThatThrownBy(() -> session.write(Map.of("slow", "1"))).isInstanceOf(StateStoreException.class);
        });
        busyUntil(STATE, slowOneIsStored ? slow : () -> {});

        session.write(before -> Map.of("next", "after " + before.keySet()));

        assertThat(stores.state("orders").snapshot())
                .isEqualTo(Map.of("next", slowOneIsStored ? "after [slow]" : "after []"));
    }

    @Test
    void aCommitThatWaitsForASuccessorIsFenced() {
        StateSession session = stores.state("orders").open(1, "a", "lease-1");
        busyUntil(STATE, delay(STATE, () -> stores.state("orders").open(2, "b", "lease-1")));
        assertThatThrownBy(() -> session.write(Map.of("orders", "1")))
                .isInstanceOf(StateFenceException.class)
                .hasMessageContaining("belongs to epoch 2");
        assertThat(stores.state("orders").snapshot()).isEmpty();
    }

    @Test
    void aRenewalWaitsForASlowWrite() throws Exception {
        LeaseStore lease = stores.lease("orders");
        LeaseSnapshot free = lease.read();
        LeaseRecord first = claim("a", 1);
        assertThat(lease.replace(free, first)).isEqualTo(WriteOutcome.CONFIRMED);
        busyUntil(LEASE, () -> {});
        assertThat(lease.replace(free, renewed(first))).isEqualTo(WriteOutcome.CONFIRMED);
    }

    @Test
    void aClaimThatWaitsForAnotherClaimLoses() throws Exception {
        LeaseStore other = stores.lease("other");
        assertThat(other.replace(other.read(), claim("b", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        LeaseStore lease = stores.lease("orders");
        busyUntil(LEASE, () -> server.put(LEASE, server.text("leases/other")));
        assertThat(lease.replace(lease.read(), claim("a", 1))).isEqualTo(WriteOutcome.SUPERSEDED);
    }

    /** On a slow machine, the timeout can end an attempt before the first 409. */
    @ParameterizedTest
    @ValueSource(strings = {"ConditionalRequestConflict", "OperationAborted"})
    void anObjectThatStaysBusyIsAnUnknownOutcomeAndNoRefusal(String code) {
        S3Stores impatient = server.stores(server.clientBuilder(), Duration.ofMillis(500));
        StateSession session = await().ignoreExceptions()
                .until(() -> impatient.state("orders").open(1, "a", "lease-1"), opened -> true);
        LeaseStore lease = impatient.lease("orders");
        server.refuse("PUT ", 409, code);
        await().untilAsserted(() -> assertThatThrownBy(() -> session.write(Map.of("orders", "1")))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("409"));
        await().untilAsserted(() -> assertThatThrownBy(() -> lease.replace(lease.read(), claim("a", 1)))
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("409"));
    }
}
