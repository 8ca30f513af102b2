package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.StateVersion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

public class ElectedMemberLeaseTest {
    private static final Map<String, String> ENTRIES = Map.of("turn.0", "1 0");

    /** Answers each read of the head with the next of the given ones. */
    private record Opened(Deque<StateHead> heads, boolean hasConditionalWrites, Runnable afterHead)
            implements StateStore {
        Opened(Deque<StateHead> heads, boolean hasConditionalWrites) {
            this(heads, hasConditionalWrites, () -> {});
        }

        @Override
        public StateHead head() {
            StateHead head = heads.remove();
            afterHead.run();
            return head;
        }

        @Override
        public Map<String, String> snapshot() {
            return ENTRIES;
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String location() {
            return "here";
        }
    }

    private static StateHead head(long epoch, long written) {
        return new StateHead(epoch, "id", new StateVersion(written, 1));
    }

    private static Map<String, String> read(StateHead... heads) {
        return read(new Opened(new ArrayDeque<>(List.of(heads)), false));
    }

    private static Map<String, String> read(StateStore state) {
        return member(MemoryStores.lease(), state).readState();
    }

    private static ElectedMemberLease member(LeaseStore leases, StateStore state) {
        LeaseSettings settings = LeaseSettings.builder("feeds-0").build();
        MemberLease.Listener listener = new MemberLease.Listener() {
            @Override
            public void changed() {}

            @Override
            public void ends(MemberTerm term) {}
        };
        return new ElectedMemberLease(0, settings, leases, state, lease -> {}, listener);
    }

    @Test
    void aStateIsNotReadWhileAnotherInstanceOpensIt() {
        assertThat(read(head(2, 2), head(2, 2))).isEqualTo(ENTRIES);
        assertThatThrownBy(() -> read(head(2, 1), head(2, 1))).isInstanceOf(StateStoreException.class);
        assertThatThrownBy(() -> read(head(1, 1), head(2, 2))).isInstanceOf(StateStoreException.class);
    }

    /** A deleted file leaves its anchor, so the head looks like that of an opening. */
    @Test
    void anEpochThatTheLeaseNamesIsNoLongerBeingOpened() throws Exception {
        assertThat(namingAWriteOfEpoch2(head(2, 1), head(2, 1)).readState()).isEqualTo(ENTRIES);
        assertThatThrownBy(namingAWriteOfEpoch2(head(3, 2), head(3, 2))::readState)
                .isInstanceOf(StateStoreException.class);
        assertThatThrownBy(namingAWriteOfEpoch2(head(2, 1), head(2, 2))::readState)
                .isInstanceOf(StateStoreException.class);
    }

    @Test
    void anOpeningThatEndsJustAfterTheHeadWasReadStillCounts() throws Exception {
        Deque<StateHead> heads = new ArrayDeque<>(List.of(head(1, 1), head(2, 1)));
        List<Runnable> afterHead = new ArrayList<>();
        ElectedMemberLease member =
                member(leaseNamingEpoch2(), new Opened(heads, false, () -> afterHead.forEach(Runnable::run)));
        afterHead.add(() -> {
            if (heads.isEmpty()) {
                assertThatCode(member.store()::read).doesNotThrowAnyException();
            }
        });

        assertThatThrownBy(member::readState).isInstanceOf(StateStoreException.class);
    }

    private static ElectedMemberLease namingAWriteOfEpoch2(StateHead... heads) throws LeaseStoreException {
        ElectedMemberLease member = member(leaseNamingEpoch2(), new Opened(new ArrayDeque<>(List.of(heads)), false));
        PolledLeaseStore.poll(List.of(member.store()));
        return member;
    }

    private static LeaseStore leaseNamingEpoch2() throws LeaseStoreException {
        LeaseStore leases = MemoryStores.lease();
        leases.initialize();
        StateVersion named = new StateVersion(2, 1);
        leases.replace(
                leases.read(),
                new LeaseRecord("a", "claim", 3, 0, LeaseRecords.TTL, LeaseRecords.EXPIRES_AT, false, named, "", ""));
        return leases;
    }

    @Test
    void aStateWithConditionalWritesIsReadWithoutItsHead() {
        Opened state = new Opened(new ArrayDeque<>(List.of(head(2, 2), head(2, 2))), true);

        assertThat(read(state)).isEqualTo(ENTRIES);
        assertThat(state.heads()).hasSize(2);
    }
}
