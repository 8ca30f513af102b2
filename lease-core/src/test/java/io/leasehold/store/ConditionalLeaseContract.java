package io.leasehold.store;

import static io.leasehold.store.LeaseRecords.EXPIRES_AT;
import static io.leasehold.store.LeaseRecords.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The contract of a lease's conditional write. Each back end on a server runs it. */
public abstract class ConditionalLeaseContract {
    private static final LeaseRecord THERE = new LeaseRecord("a", "claim", 7, 3, TTL, EXPIRES_AT, false);
    private static final LeaseRecord NEXT = claim("b", 8);

    /** Opens the test's lease as another process would. The lease is new when the test begins. */
    protected abstract ConditionalLeaseStore newHandle() throws Exception;

    /** Records that each differ from the stored one in one field. */
    static Stream<LeaseRecord> others() {
        return Stream.of(
                new LeaseRecord("c", "claim", 7, 3, TTL, EXPIRES_AT, false),
                new LeaseRecord("a", "another claim", 7, 3, TTL, EXPIRES_AT, false),
                new LeaseRecord("a", "claim", 6, 3, TTL, EXPIRES_AT, false),
                new LeaseRecord("a", "claim", 7, 2, TTL, EXPIRES_AT, false),
                new LeaseRecord("a", "claim", 7, 3, TTL.plusSeconds(1), EXPIRES_AT, false),
                new LeaseRecord("a", "claim", 7, 3, TTL, EXPIRES_AT.plusMillis(1), false),
                new LeaseRecord("a", "claim", 7, 3, TTL, EXPIRES_AT, true));
    }

    @ParameterizedTest
    @MethodSource("others")
    void aWriteIsRefusedWhereAnyPartIsNotAsExpected(LeaseRecord other) throws Exception {
        ConditionalLeaseStore writer = newHandle();
        assertThat(writer.write(writer.read(), other)).isNotNull();
        ConditionalLeaseStore store = newHandle();
        LeaseSnapshot expected = store.read();
        assertThat(writer.write(writer.read(), THERE)).isNotNull();
        requireRefused(store, expected);
    }

    @Test
    void aWriteThatExpectsNothingIsRefusedWhereSomethingIs() throws Exception {
        ConditionalLeaseStore store = newHandle();
        LeaseSnapshot expected = store.read();
        ConditionalLeaseStore writer = newHandle();
        assertThat(writer.write(writer.read(), THERE)).isNotNull();
        requireRefused(store, expected);
    }

    /** The write must be refused whether the store's last read is outdated, current or missing. */
    private void requireRefused(ConditionalLeaseStore store, LeaseSnapshot expected) throws Exception {
        assertThat(store.write(expected, NEXT)).isNull();
        assertThat(store.read().record()).isEqualTo(THERE);
        assertThat(store.write(expected, NEXT)).isNull();
        assertThat(newHandle().write(expected, NEXT)).isNull();
        assertThat(store.read().record()).isEqualTo(THERE);
    }

    @Test
    void aWriteReplacesWhatAnotherProcessSaw() throws Exception {
        ConditionalLeaseStore writer = newHandle();
        assertThat(writer.write(writer.read(), THERE)).isNotNull();
        ConditionalLeaseStore store = newHandle();
        assertThat(store.write(writer.read(), NEXT)).isNotNull();
        assertThat(writer.read().record()).isEqualTo(NEXT);
    }

    @Test
    void whatAWriteReturnsIsWhatIsReadAndCanBeReplaced() throws Exception {
        ConditionalLeaseStore store = newHandle();
        LeaseSnapshot written = store.write(store.read(), THERE);
        assertThat(written).isEqualTo(newHandle().read());
        assertThat(store.write(Objects.requireNonNull(written), NEXT)).isNotNull();
    }
}
