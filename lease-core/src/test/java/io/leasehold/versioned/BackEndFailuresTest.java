package io.leasehold.versioned;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An exception of the back end means an unknown outcome, and never a missing key or a conflict. */
class BackEndFailuresTest {
    private enum Step {
        CHECK,
        READ,
        REQUEST,
        RESPONSE
    }

    /** Each is thrown once. */
    private final Map<Step, Exception> failures = new HashMap<>();

    private final MapStore store = new MapStore() {
        @Override
        public void check(String key) throws Exception {
            failAt(Step.CHECK);
        }

        @Override
        public @Nullable VersionedValue read(String key) throws Exception {
            failAt(Step.READ);
            return super.read(key);
        }

        @Override
        public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception {
            failAt(Step.REQUEST);
            String version = super.write(key, bytes, expectedVersion);
            failAt(Step.RESPONSE);
            return version;
        }
    };
    private final LeaseStore lease = store.lease("orders");

    private void failAt(Step step) throws Exception {
        Exception failure = failures.remove(step);
        if (failure != null) {
            throw failure;
        }
    }

    static Stream<Exception> exceptions() {
        return Stream.of(
                new IOException("timed out"),
                new IllegalStateException(),
                new LeaseConfigurationException("The table is missing.", "Create it."));
    }

    @ParameterizedTest
    @MethodSource("exceptions")
    void aFailedReadNamesTheLocationAndKeepsTheCause(Exception failure) {
        failures.put(Step.READ, failure);
        assertThatThrownBy(lease::read)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageStartingWith("Can't read the lease at map:leases/orders: ")
                .hasMessageNotContaining("null")
                .hasCause(failure);
        failures.put(Step.READ, failure);
        assertThatThrownBy(() -> lease.readAll(List.of(lease)))
                .isInstanceOf(LeaseStoreException.class)
                .hasCause(failure);
        failures.put(Step.READ, failure);
        assertThatThrownBy(store.state("orders")::head)
                .isInstanceOf(StateStoreException.class)
                .hasMessageStartingWith("Can't read the state at map:states/orders: ")
                .hasCause(failure);
    }

    @ParameterizedTest
    @MethodSource("exceptions")
    void aClaimWhoseRequestFailsIsNotConfirmed(Exception failure) throws Exception {
        LeaseSnapshot empty = lease.read();
        failures.put(Step.REQUEST, failure);

        assertThatThrownBy(() -> lease.replace(empty, claim("a", 1)))
                .isInstanceOf(LeaseStoreException.class)
                .hasCause(failure);
    }

    @Test
    void aClaimWhoseResponseIsLostIsConfirmedByAnotherWrite() throws Exception {
        LeaseSnapshot empty = lease.read();
        store.takeCalls();
        failures.put(Step.RESPONSE, new IOException("timed out"));

        assertThat(lease.replace(empty, claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);

        assertThat(store.takeCalls())
                .containsExactly("write leases/orders", "read leases/orders", "write leases/orders");
    }

    @Test
    void aCommitWhoseResponseIsLostThrowsAndTheNextOneSucceeds() {
        StateSession session = store.state("orders").open(1, "a", "lease");
        failures.put(Step.RESPONSE, new IOException("timed out"));

        assertThatThrownBy(() -> session.write(Map.of("offset", "1")))
                .isInstanceOf(StateStoreException.class)
                .hasMessage("Can't write the state at map:states/orders: timed out");

        session.write(Map.of("offset", "2"));
        assertThat(store.state("orders").snapshot()).isEqualTo(Map.of("offset", "2"));
    }

    @Test
    void anInterruptIsKept() {
        failures.put(Step.READ, new InterruptedException());
        assertThatThrownBy(lease::read).isInstanceOf(LeaseStoreException.class);
        assertThat(Thread.interrupted()).isTrue();

        failures.put(Step.READ, new InterruptedException());
        assertThatThrownBy(store.state("orders")::head).isInstanceOf(StateStoreException.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aMisconfigurationDuringTheCheckIsPassedOn() {
        LeaseConfigurationException missing = new LeaseConfigurationException("The table is missing.", "Create it.");
        for (Step step : List.of(Step.CHECK, Step.READ)) {
            failures.put(step, missing);
            assertThatThrownBy(lease::check).isSameAs(missing);
            failures.put(step, missing);
            assertThatThrownBy(store.state("orders")::check).isSameAs(missing);
        }
    }

    @Test
    void anotherFailureDuringTheCheckIsNoMisconfiguration() {
        failures.put(Step.CHECK, new IOException("timed out"));
        assertThatThrownBy(lease::check).isInstanceOf(LeaseStoreException.class);
        failures.put(Step.CHECK, new IOException("timed out"));
        assertThatThrownBy(store.state("orders")::check).isInstanceOf(StateStoreException.class);
    }
}
