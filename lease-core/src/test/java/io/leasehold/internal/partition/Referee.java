package io.leasehold.internal.partition;

import static io.leasehold.partition.PartitionInternals.owned;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.NotHolderException;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.partition.Partition;
import io.leasehold.state.StateStoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Does the work on the partitions of a {@link World}, and checks the guarantees. */
final class Referee {
    /** So many earlier workers of a partition go on trying to commit. */
    private static final int REMEMBERED = 3;

    private final Map<Integer, Partition> workedOn = new HashMap<>();
    private final Map<Integer, List<Partition>> begun = new HashMap<>();
    private final Map<Integer, Integer> acknowledged = new HashMap<>();
    private @Nullable Throwable violation;

    /** The code under test catches what a handler throws, so a violation is kept for {@link #requireNoViolation()}. */
    void check(Runnable assertions) {
        try {
            assertions.run();
        } catch (RuntimeException | AssertionError e) {
            violation = violation == null ? e : violation;
            throw e;
        }
    }

    void requireNoViolation() {
        if (violation != null) {
            throw new AssertionError(violation.getMessage(), violation);
        }
    }

    void requireOnlyWorker(Partition partition) {
        Partition other = workedOn.put(partition.number(), partition);
        assertThat(other == null || !owned(other).term().isHeld())
                .as("%s begins while %s is worked on", partition, other)
                .isTrue();
        List<Partition> earlier = begun.computeIfAbsent(partition.number(), number -> new ArrayList<>());
        for (Partition one : earlier) {
            assertThat(partition.epoch()).as("the epoch after %s", one).isGreaterThan(one.epoch());
            assertThatThrownBy(() -> one.state().commit("late", "yes"), "%s commits after %s began", one, partition)
                    .isInstanceOfAny(StateStoreException.class, NotHolderException.class);
        }
        earlier.add(partition);
        if (earlier.size() > REMEMBERED) {
            earlier.remove(0);
        }
    }

    void requireCheckpoints(Partition partition) {
        int done = partition.state().get("done").map(Integer::parseInt).orElse(0);
        assertThat(done)
                .as("%s finds what was acknowledged", partition)
                .isGreaterThanOrEqualTo(acknowledged.getOrDefault(partition.number(), 0));
        assertThat(partition.state().entries().keySet())
                .as("%s finds nothing else", partition)
                .isEqualTo(done == 0 ? Set.of() : Set.of("done", parity(done)));
        acknowledged.put(partition.number(), done);
    }

    void work(Partition partition) {
        int number = partition.number();
        int done = acknowledged.getOrDefault(number, 0) + 1;
        try {
            partition.state().commit(Map.of("done", String.valueOf(done), parity(done), ""), Set.of(parity(done + 1)));
        } catch (StateStoreException | NotHolderException e) {
            // It may have been written.
            return;
        }
        List<Partition> all = begun.getOrDefault(number, List.of());
        check(() -> assertThat(partition).as("whose commit is accepted").isEqualTo(all.get(all.size() - 1)));
        acknowledged.merge(number, done, Math::max);
    }

    private static String parity(int number) {
        return number % 2 == 1 ? "odd" : "even";
    }

    /** An operator has accepted that the checkpoints are gone. */
    void forgetCheckpoints(int partition) {
        acknowledged.remove(partition);
    }

    void ended(Partition partition) {
        workedOn.remove(partition.number(), partition);
    }

    void requireStopped(MemberTerm term) {
        assertThat(workedOn.values())
                .as("what is worked on after the term has ended")
                .noneMatch(partition -> owned(partition).term().equals(term));
    }
}
