package io.leasehold.store;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.released;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract of a store for the member leases {@code <name>-0}, {@code <name>-1} and so on. */
public abstract class MemberLeasesContract {
    private final List<LeaseStore> members = new ArrayList<>();

    /** A new handle on the lease {@code <name>-<suffix>}. All handles of a test come from one factory of stores. */
    protected abstract LeaseStore member(String suffix) throws Exception;

    /** Deletes the lease, as an operator would. */
    protected abstract void delete(String suffix) throws Exception;

    /** Whether the store can list its leases. */
    protected boolean lists() {
        return true;
    }

    @BeforeEach
    void openMembers() throws Exception {
        for (int number = 0; number < 4; number++) {
            members.add(member(String.valueOf(number)));
        }
    }

    protected final LeaseRecord write(String suffix, LeaseRecord record) throws Exception {
        LeaseStore store = member(suffix);
        store.initialize();
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    protected final void assertReadAllEqualsRead() throws Exception {
        List<LeaseSnapshot> together = members.get(0).readAll(members);
        List<LeaseSnapshot> single = new ArrayList<>();
        for (LeaseStore member : members) {
            single.add(member.read());
        }
        assertThat(together).isEqualTo(single);
    }

    @Test
    void readAllEqualsReadAfterEveryKindOfWrite() throws Exception {
        assertReadAllEqualsRead();
        LeaseRecord first = write("0", claim("a", 1));
        LeaseRecord third = write("2", claim("b", 1));
        assertReadAllEqualsRead();
        first = write("0", renewed(first).withState(new StateVersion(1, 7)));
        assertReadAllEqualsRead();
        write("0", released(first).withTerms("ended"));
        write("2", renewed(third));
        assertReadAllEqualsRead();
        write("2", claim("c", 2));
        write("1", claim("d", 1));
        assertReadAllEqualsRead();
    }

    @Test
    void readAllSeesALeaseThatWasDeletedOrCreatedAgainWithTheSameEpoch() throws Exception {
        write("1", claim("a", 1));
        write("2", claim("b", 1));
        assertReadAllEqualsRead();
        delete("1");
        delete("2");
        write("2", claim("c", 1));
        assertReadAllEqualsRead();
    }

    @Test
    void readAllKeepsTheOrderAndAcceptsAnyStores() throws Exception {
        write("1", claim("a", 1));
        LeaseStore foreign = MemoryStores.lease();
        LeaseStore first = members.get(0);
        LeaseStore second = members.get(1);

        assertThat(first.readAll(List.of())).isEmpty();
        assertThat(first.readAll(List.of(second))).containsExactly(second.read());
        assertThat(first.readAll(List.of(second, foreign, first, second)))
                .containsExactly(second.read(), foreign.read(), first.read(), second.read());
    }

    @Test
    void aClaimCanFollowWhatReadAllReturned() throws Exception {
        LeaseRecord held = write("1", claim("a", 1));
        assertReadAllEqualsRead();
        write("1", renewed(held));
        LeaseSnapshot found = members.get(0).readAll(members).get(1);

        assertThat(members.get(1).replace(found, claim("b", 2))).isEqualTo(WriteOutcome.CONFIRMED);
    }

    @Test
    void theHighestMemberIsFoundAcrossGaps() throws Exception {
        assertHighest(0);
        write("2", claim("a", 1));
        write("11", released(write("11", claim("b", 1))));
        assertHighest(11);
        delete("11");
        assertHighest(2);
    }

    @Test
    void otherLeasesAndUnclaimedOnesAreNoMembers() throws Exception {
        write("1", claim("a", 1));
        for (String suffix : List.of("x", "7-0", "7x", "007", "10001", "99999999999999999999")) {
            write(suffix, claim("a", 1));
        }
        member("5").initialize();
        assertHighest(1);
    }

    private void assertHighest(int number) throws Exception {
        assertThat(members.get(0).highestMember()).isEqualTo(lists() ? OptionalInt.of(number) : OptionalInt.empty());
    }
}
