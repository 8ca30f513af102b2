package io.leasehold.mutants;

import io.leasehold.QuietLog;
import io.leasehold.mutants.MutantSource.Edit;
import io.leasehold.partition.PartitionHunt;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of the partitions, each taken out: the search, the random histories or a test of the rule notices it. */
@ExtendWith(QuietLog.class)
@Tag("proof")
@Tag("search")
class PartitionMutantsTest {
    private record Changed(String name, Edit edit) {
        @Override
        public String toString() {
            return name;
        }
    }

    @TempDir
    Path output;

    private static Changed changed(String name, String file, String shipped, String changed) {
        return new Changed(name, new Edit("partition/" + file, shipped, changed));
    }

    static List<Changed> mutants() {
        return List.of(
                changed(
                        "WHAT_IS_HERE_IS_TAKEN_AGAIN",
                        "Spread.java",
                        "view.turn(partition).seat() == seat && !known.containsKey(partition)",
                        "view.turn(partition).seat() == seat"),
                changed(
                        "WHAT_LEAVES_DURING_A_LOOK_IS_TAKEN_AGAIN",
                        "Spread.java",
                        "Map<Integer, Partition> known = Map.copyOf(here);",
                        "Map<Integer, Partition> known = here;"),
                changed(
                        "AN_EPOCH_IS_USED_AGAIN",
                        "Spread.java",
                        "new Turn(view.turn(partition).number() + 1, seat)",
                        "new Turn(Math.max(1, view.turn(partition).number()), seat)"),
                changed(
                        "CHECKPOINTS_STAY_BEHIND",
                        "Spread.java",
                        "entries.putAll(view.seat(view.writerOf(partition)).entriesOf(partition));",
                        ""),
                changed(
                        "OLD_CHECKPOINTS_COME_BACK",
                        "Spread.java",
                        "removals.addAll(view.seat(seat).entriesOf(partition).keySet());",
                        ""),
                changed(
                        "THE_WORK_BEGINS_BEFORE_THE_TURN_IS_WRITTEN",
                        "Spread.java",
                        "bringInLine(view, seat, incomplete, entries, removals); removals",
                        "bringInLine(view, seat, incomplete, entries, removals);"
                                + " taken.forEach(partition -> here.put(partition.number(), partition)); removals"),
                changed(
                        "A_TURN_IS_SETTLED_WHILE_EARLIER_COMMITS_GO_ON",
                        "PendingAssignments.java",
                        "Set.copyOf(underWay)",
                        "Set.of()"),
                changed(
                        "A_TURN_THAT_MAY_HAVE_BEEN_READ_IS_NOT_REPEATED",
                        "Spread.java",
                        "partition.term().pending().add(key, new Turn(partition.epoch() + 1,"
                                + " partition.receiver()).toString()); commit(partition.term(), Map.of(), Set.of());",
                        "commit(partition.term(), Map.of(key, new Turn(partition.epoch() + 1,"
                                + " partition.receiver()).toString()), Set.of());"),
                changed(
                        "A_LATER_TURN_STOPS_NOBODY",
                        "Spread.java",
                        "boolean lost = view.turn(partition.number()).number() > partition.epoch();",
                        "boolean lost = false;"),
                changed(
                        "A_PARTITION_IS_GIVEN_WHILE_ITS_WORK_GOES_ON",
                        "Spread.java",
                        "partition.end(handler); partition.seal(); String key",
                        "partition.seal(); String key"),
                changed(
                        "A_PARTITION_IS_GIVEN_THAT_CAN_COMMIT",
                        "Spread.java",
                        "partition.end(handler); partition.seal(); String key",
                        "partition.end(handler); String key"),
                changed(
                        "A_TERM_ENDS_BEFORE_ITS_WORK",
                        "Spread.java",
                        "partition.end(handler); here.remove(partition.number(), partition); return;",
                        "here.remove(partition.number(), partition); return;"),
                changed(
                        "THE_OWN_STATE_IS_READ_LIKE_OTHERS",
                        "Seats.java",
                        "term != null ? term.state().acknowledged() : seat.committed()",
                        "seat.committed()"),
                changed(
                        "NOBODY_STANDS_BY_FOR_A_SEAT_THAT_CANNOT_BE_READ",
                        "Seats.java",
                        "contend(seat); failures.add(e);",
                        "failures.add(e);"),
                changed(
                        "THE_LAST_TURN_COUNTS_NOT_THE_HIGHEST",
                        "View.java",
                        "turn.number() > newest[partition].turn.number()",
                        "turn.number() > 0"),
                changed(
                        "WORK_BEGINS_THOUGH_IT_HAS_TO_STOP",
                        "Partition.java",
                        "if (work != Work.NOT_BEGUN || isEnding()) {",
                        "if (work != Work.NOT_BEGUN) {"),
                changed(
                        "A_COMMIT_THAT_HAD_BEGUN_PASSES_THE_SEAL",
                        "PartitionState.java",
                        "if (!commits.tryBegin()) {",
                        "if (!commits.tryBegin() && partition.epoch() < 0) {"),
                changed("A_CLOSED_GATE_LETS_IN", "../internal/InFlight.java", "if (closed) { return false; }", ""),
                changed(
                        "A_GATE_CLOSES_ON_WHAT_IS_INSIDE",
                        "../internal/InFlight.java",
                        "closed = true; awaitNone();",
                        "closed = true;"),
                changed(
                        "A_STATE_IS_READ_THAT_NOBODY_HAS_SEEDED",
                        "LeaseSeat.java",
                        "if (head.newest().epoch() != head.epoch()) {",
                        "if (head.epoch() < 0) {"),
                changed(
                        "A_STATE_IS_READ_WHILE_IT_IS_OPENED",
                        "LeaseSeat.java",
                        "if (openEpoch(states) != before) {",
                        "if (before < 0) {"));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void aRuleTakenOutIsMissed(Changed mutant) throws Exception {
        Counterexamples.requireKilled(mutant.name, List.of(mutant.edit), output, PartitionHunt.class);
    }
}
