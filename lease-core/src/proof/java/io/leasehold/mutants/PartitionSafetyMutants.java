package io.leasehold.mutants;

import static io.leasehold.mutants.PartitionMutant.changed;

import java.util.List;

/** The rules that give a partition one worker, rising epochs and its checkpoints. */
final class PartitionSafetyMutants {
    private PartitionSafetyMutants() {}

    static List<PartitionMutant> ownership() {
        return List.of(
                changed(
                        "WHAT_IS_HERE_IS_TAKEN_AGAIN",
                        "Rebalancer.java",
                        "visible.member() != term.member() || runner.get(partition) != null",
                        "visible.member() != term.member()"),
                changed(
                        "A_LEASE_TAKES_WHAT_NAMES_ANOTHER",
                        "Rebalancer.java",
                        "visible.member() != term.member() || runner.get(partition) != null",
                        "runner.get(partition) != null"),
                changed(
                        "AN_EPOCH_IS_USED_AGAIN",
                        "work/LostAssignments.java",
                        "new Assignment(number + 1,",
                        "new Assignment(Math.max(1, number),"),
                changed("CHECKPOINTS_STAY_BEHIND", "plan/AssignmentWriter.java", "entries.putAll(checkpoints);", ""),
                changed(
                        "OLD_CHECKPOINTS_COME_BACK",
                        "plan/AssignmentWriter.java",
                        "removeCheckpoints(partition); entries.putAll",
                        "entries.putAll"),
                changed(
                        "OWN_CHECKPOINTS_ARE_WRITTEN_AGAIN",
                        "plan/AssignmentWriter.java",
                        "if (view.writerOf(partition) != term.member()) {",
                        "if (true) {"),
                changed(
                        "THE_WORK_BEGINS_BEFORE_THE_ASSIGNMENT_IS_WRITTEN",
                        "plan/AssignmentWriter.java",
                        "commit(term, entries, removals); } return taken;",
                        "try { commit(term, entries, removals); } catch (RuntimeException e) {} } return" + " taken;"),
                changed(
                        "A_TRANSFER_IS_SETTLED_WHILE_EARLIER_COMMITS_GO_ON",
                        "member/PendingAssignments.java",
                        "Set.copyOf(running)",
                        "Set.of()"),
                changed(
                        "A_TRANSFER_THAT_MAY_HAVE_BEEN_READ_IS_NOT_REPEATED",
                        "member/PendingAssignments.java",
                        "new HashMap<>(assignments);",
                        "new HashMap<>(entries.keySet().stream().anyMatch(key ->"
                                + " key.startsWith(\"partition.\")) ? Map.of() : assignments);"),
                changed(
                        "A_SETTLED_TRANSFER_IS_REPEATED",
                        "plan/AssignmentWriter.java",
                        "term.pending().settle(transfers.keySet());",
                        ""),
                changed(
                        "A_PARTITION_MOVES_WHILE_ITS_WORK_GOES_ON",
                        "Rebalancer.java",
                        "partition.is(Stage.STOPPED) && !partition.stays()",
                        "!partition.stays()"),
                changed(
                        "A_FAILED_END_COUNTS_AS_A_STOP",
                        "work/PartitionRunner.java",
                        "} finally { partition.advance(Stage.ENDING, Stage.RUNNING);",
                        "} finally { partition.advance(Stage.ENDING, Stage.STOPPED);"),
                changed(
                        "A_PARTITION_MOVES_THAT_CAN_COMMIT",
                        "work/PartitionRunner.java",
                        "partition.seal(); partition.advance(Stage.ENDING, Stage.STOPPED); context",
                        "partition.advance(Stage.ENDING, Stage.STOPPED); context"),
                changed(
                        "A_STOPPED_PARTITION_IS_FORGOTTEN_BEFORE_ITS_TRANSFER",
                        "work/PartitionRunner.java",
                        "return partition.stays() && !partition.term().isSurrendering()",
                        "return !partition.term().isSurrendering()"),
                changed("A_TERM_ENDS_BEFORE_ITS_WORK", "Rebalancer.java", "runner.endAll(term);", ""),
                changed(
                        "THE_OWN_STATE_IS_READ_LIKE_OTHERS",
                        "member/MemberReader.java",
                        "term.state().acknowledged()",
                        "lease.readState()"),
                changed(
                        "A_TERM_TAKES_THOUGH_ITS_STATE_IS_UNREADABLE",
                        "member/MemberReader.java",
                        "terms.remove(member);",
                        ""),
                changed(
                        "THE_LAST_ASSIGNMENT_COUNTS_NOT_THE_HIGHEST",
                        "member/View.java",
                        "assignment.number() > newest[partition].number()",
                        "assignment.number() > 0"),
                changed(
                        "WORK_BEGINS_THOUGH_IT_HAS_STOPPED",
                        "work/PartitionRunner.java",
                        "if (partition.isEnding() || !partition.advance(Stage.OPENING, Stage.BEGINNING)) {",
                        "if (!partition.advance(Stage.OPENING, Stage.BEGINNING) && partition.epoch() < 0) {"),
                changed(
                        "A_COMMIT_THAT_HAD_BEGUN_PASSES_THE_SEAL",
                        "work/PartitionState.java",
                        "if (!commits.tryBegin()) {",
                        "if (!commits.tryBegin() && partition.epoch() < 0) {"),
                changed("A_CLOSED_GATE_LETS_IN", "../InFlight.java", "if (closed) { return false; }", ""),
                changed(
                        "A_GATE_CLOSES_ON_WHAT_IS_INSIDE",
                        "../InFlight.java",
                        "closed = true; awaitNone();",
                        "closed = true;"),
                changed(
                        "A_STATE_IS_READ_THAT_NOBODY_HAS_SEEDED",
                        "member/ElectedMemberLease.java",
                        "if (written != head.epoch() &&",
                        "if (head.epoch() < 0 &&"),
                changed(
                        "A_STATE_IS_READ_WHILE_IT_IS_OPENED",
                        "member/ElectedMemberLease.java",
                        "if (openEpoch() != before) {",
                        "if (before < 0) {"),
                changed("ANOTHER_COUNT_IS_IGNORED", "Rebalancer.java", "return other == 0;", "return true;"),
                changed(
                        "A_COUNT_THAT_IS_NOT_STORED_IS_IGNORED",
                        "member/View.java",
                        "state.count() != 0 ? state.count() : assigned",
                        "state.count()"),
                changed(
                        "A_COUNT_OF_THE_PREVIOUS_HOLDER_IS_BELIEVED",
                        "member/MemberState.java",
                        "offerIsStale ? 0 :",
                        "false ? 0 :"));
    }

    static List<PartitionMutant> lostData() {
        return List.of(
                changed(
                        "THE_SEARCH_ENDS_AT_A_DELETED_LEASE",
                        "member/MemberLeases.java",
                        "include(store.highestMember());",
                        "include(0);"),
                changed(
                        "THE_SEARCH_CROSSES_ONLY_ONE_GAP",
                        "member/ConfiguredMemberStore.java",
                        "found = highestAfter(highest)",
                        "found = 0"),
                changed(
                        "A_DELETED_OWNER_IS_NOT_TAKEN_OVER",
                        "member/MemberReader.java",
                        "leases.include(view.highestOwner())",
                        "false"),
                changed(
                        "AN_EMPTY_STATE_TAKES_WITHOUT_SEEING_ALL",
                        "Rebalancer.java",
                        "isOwnWrite || poll.reading.isCurrent()",
                        "true"),
                changed(
                        "A_LEASE_IS_FREED_BEFORE_ITS_TRANSFERS_ARE_TAKEN",
                        "member/View.java",
                        "owners.get(member) || authors.get(member)",
                        "owners.get(member)"),
                changed(
                        "A_LATER_ASSIGNMENT_STOPS_NOBODY",
                        "Rebalancer.java",
                        "newest.number() > partition.epoch() ||",
                        ""),
                changed(
                        "THE_SAME_ASSIGNMENT_STOPS_NOBODY",
                        "Rebalancer.java",
                        "newest.number() == partition.epoch() &&",
                        "false &&"),
                changed(
                        "A_LOST_ASSIGNMENT_IS_NOT_WAITED_OUT",
                        "work/LostAssignments.java",
                        "context.nowNs() - loss.sinceNs < context.ttlNs()",
                        "false"),
                changed(
                        "A_LOST_ASSIGNMENT_IS_NOT_REMEMBERED",
                        "work/LostAssignments.java",
                        "remember(partition, view.assignment(partition));",
                        ""),
                changed(
                        "A_LOST_RECORD_LAYOUT_IS_NOT_REMEMBERED",
                        "work/LostAssignments.java",
                        "known.opened() > visible.opened() ?",
                        "false ?"),
                changed(
                        "THE_EPOCH_OF_A_RECORD_IS_IGNORED",
                        "work/LostAssignments.java",
                        "loss == null ? 0 : loss.epoch",
                        "0"),
                changed(
                        "A_RECORD_THAT_IS_AHEAD_IS_NOT_WAITED_OUT",
                        "work/PartitionRecord.java",
                        "head.epoch() >= owned.epoch()",
                        "false"),
                changed(
                        "A_MISSING_RECORD_COUNTS_AS_EMPTY",
                        "work/PartitionRecord.java",
                        "owned.layout() == Layout.RECORD && replacement == null",
                        "false"),
                changed(
                        "AN_EMPTY_RECORD_IS_NOT_LOST",
                        "work/PartitionRecord.java",
                        "hasToExist && session.entries().isEmpty()",
                        "false"),
                changed(
                        "AN_EDIT_OF_AN_IDLE_RECORD_IS_IGNORED",
                        "work/RecordVerifier.java",
                        "!stored.equals(record.state().acknowledged())",
                        "false"),
                changed("A_RECORD_IS_NEVER_CONFIRMED", "Rebalancer.java", "writer::confirmRecord", "partition -> {}"),
                changed(
                        "A_DELETED_RECORD_IS_NOT_RESTORED",
                        "Rebalancer.java",
                        "verifier.verifyIfDue(runner.all());",
                        ""),
                changed(
                        "A_FAILED_TRANSACTION_CAUSES_NO_CHECK",
                        "work/PartitionState.java",
                        "partition.joinFailed();",
                        ""),
                changed("A_FENCED_PARTITION_IS_STILL_HELD", "work/PartitionRunner.java", "partition.revoke();", ""),
                changed("OLD_COPIES_OF_CHECKPOINTS_STAY", "Rebalancer.java", "writer.removeTransferred();", ""),
                changed(
                        "OLD_COPIES_ARE_REMOVED_AT_ONCE",
                        "Rebalancer.java",
                        "INTERVALS_BEFORE_CLEAN_UP = 60",
                        "INTERVALS_BEFORE_CLEAN_UP = 0"));
    }

    static List<PartitionMutant> upgrade() {
        return List.of(
                changed("THE_SWITCH_WAITS_FOR_NOBODY", "Rebalancer.java", "instances.allSupportRecords()", "true"),
                changed("AN_OFFER_WITHOUT_RECORDS_IS_IGNORED", "plan/Instances.java", " && offer.records()", ""),
                changed(
                        "RECORDS_IN_USE_NEED_AN_OFFER",
                        "Rebalancer.java",
                        "? store.continuesRecords()",
                        "? store.offersRecords()"),
                changed("RUNNING_WORK_NEVER_SWITCHES", "plan/TransferPlanner.java", "runs && movesToRecords", "false"),
                changed(
                        "CHECKPOINTS_ARE_NOT_COPIED",
                        "work/PartitionRecord.java",
                        "fill(state, owned.inherited());",
                        "fill(state, Map.of());"),
                changed(
                        "CHECKPOINTS_ARE_COPIED_AGAIN",
                        "work/PartitionRecord.java",
                        "else if (session.entries().isEmpty())",
                        "else if (owned.layout() == Layout.MOVING)"),
                changed("A_RECORD_CAN_BE_EMPTY_AGAIN", "work/PartitionRecord.java", "entries.put(IN_USE, \"\");", ""),
                changed(
                        "A_TRANSFER_FORGETS_THE_LAYOUT",
                        "member/Assignment.java",
                        "owner, layout, opened);",
                        "owner, Layout.SHARED, 0);"),
                changed(
                        "AN_OLD_RELEASE_UNDERSTANDS_THE_SWITCH",
                        "plan/AssignmentWriter.java",
                        "entries.put(MemberState.assignmentKey(partition), next.toString());",
                        "entries.put(MemberState.assignmentKey(partition), next.number() + \" \" +"
                                + " next.member());"),
                changed(
                        "AN_OLD_INSTANCE_GETS_RECORDS",
                        "plan/Instances.java",
                        "supportsRecords || !view.usesRecords()",
                        "true"),
                changed(
                        "AN_OFFER_OUTLIVES_ITS_TERM",
                        "plan/Instances.java",
                        "offer.epoch() == heartbeats.epoch(lease)",
                        "true"));
    }
}
