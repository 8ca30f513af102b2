package io.leasehold.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a store promises if it keeps a state for each partition. */
public abstract class PartitionStateContract {
    private static final String LEASE = "outbox";

    /** Another process's handle on the state of the first member lease, which no epoch has opened before. */
    protected abstract StateStore firstMember() throws Exception;

    /** Deletes the first member's state, as an operator would. */
    protected abstract void deleteFirstMember() throws Exception;

    private StateStore partition(int number) throws Exception {
        return firstMember().partition(number).orElseThrow();
    }

    private static StateSession commit(StateStore store, long epoch, String value) {
        store.head();
        StateSession session = store.open(epoch, "holder of " + epoch, LEASE);
        session.write(before -> Map.of("offset", value));
        return session;
    }

    @Test
    void aNewPartitionPassesItsCheckAndIsEmpty() throws Exception {
        partition(0).check();
        assertThat(partition(0).head()).isEqualTo(StateHead.NONE);
        assertThat(partition(9_999).head()).isEqualTo(StateHead.NONE);
        assertThat(partition(9_999).snapshot()).isEmpty();
    }

    @Test
    void partitionsAreIndependentOfEachOtherAndOfTheMember() throws Exception {
        StateSession member = commit(firstMember(), 5, "member");
        StateSession first = commit(partition(0), 3, "first");
        commit(partition(1), 9, "second");
        commit(partition(10), 1, "third");
        first.verify();
        member.verify();

        assertThat(firstMember().snapshot()).containsEntry("offset", "member");
        assertThat(partition(0).snapshot()).containsEntry("offset", "first");
        assertThat(partition(1).snapshot()).containsEntry("offset", "second");
        assertThat(partition(10).snapshot()).containsEntry("offset", "third");
    }

    @Test
    void aHigherEpochInheritsThePartitionAndFencesItsFormerOwner() throws Exception {
        StateSession former = commit(partition(7), 2, "1");

        assertThat(partition(7).open(40, "b", LEASE).entries()).containsEntry("offset", "1");

        assertThatThrownBy(() -> former.write(before -> Map.of("offset", "2"))).isInstanceOf(StateFenceException.class);
        assertThatThrownBy(() -> partition(7).open(39, "c", LEASE)).isInstanceOf(StateFenceException.class);
        assertThat(partition(7).head().epoch()).isEqualTo(40);
        assertThat(partition(7).snapshot()).containsEntry("offset", "1");
    }

    @Test
    void aPartitionSurvivesTheDeletionOfTheFirstMember() throws Exception {
        commit(firstMember(), 1, "member");
        StateSession owner = commit(partition(3), 1, "1");

        deleteFirstMember();

        assertThat(firstMember().snapshot()).isEmpty();
        assertThat(partition(3).snapshot()).containsEntry("offset", "1");
        owner.write(before -> Map.of("offset", "2"));
        assertThat(partition(3).snapshot()).containsEntry("offset", "2");
    }
}
