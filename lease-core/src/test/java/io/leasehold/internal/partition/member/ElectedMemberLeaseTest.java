package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.StateVersion;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

public class ElectedMemberLeaseTest {
    private static final Map<String, String> ENTRIES = Map.of("turn.0", "1 0");

    /** Answers each read of the head with the next of the given ones. */
    private record Opened(Deque<StateHead> heads, boolean hasConditionalWrites) implements StateStore {
        @Override
        public StateHead head() {
            return heads.remove();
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
        LeaseSettings settings = LeaseSettings.builder("feeds-0").build();
        MemberLease.Listener listener = new MemberLease.Listener() {
            @Override
            public void changed() {}

            @Override
            public void ends(MemberTerm term) {}
        };
        return new ElectedMemberLease(0, settings, MemoryStores.lease(), state, lease -> {}, listener).readState();
    }

    @Test
    void aStateIsNotReadWhileAnotherInstanceOpensIt() {
        assertThat(read(head(2, 2), head(2, 2))).isEqualTo(ENTRIES);
        assertThatThrownBy(() -> read(head(2, 1), head(2, 1))).isInstanceOf(StateStoreException.class);
        assertThatThrownBy(() -> read(head(1, 1), head(2, 2))).isInstanceOf(StateStoreException.class);
    }

    @Test
    void aStateWithConditionalWritesIsReadWithoutItsHead() {
        Opened state = new Opened(new ArrayDeque<>(List.of(head(2, 2), head(2, 2))), true);

        assertThat(read(state)).isEqualTo(ENTRIES);
        assertThat(state.heads()).hasSize(2);
    }
}
