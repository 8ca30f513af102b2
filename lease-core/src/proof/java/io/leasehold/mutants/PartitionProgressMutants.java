package io.leasehold.mutants;

import static io.leasehold.mutants.PartitionMutant.changed;

import java.util.List;

/** The rules that give each partition a worker soon, with few moves and few requests. */
final class PartitionProgressMutants {
    private PartitionProgressMutants() {}

    static List<PartitionMutant> progress() {
        return List.of(
                changed(
                        "NOBODY_STANDS_BY_FOR_A_STATE_THAT_CANNOT_BE_READ",
                        "member/MemberLeases.java",
                        "|| unreadable.contains(lease.number())",
                        ""),
                changed(
                        "NOBODY_STANDS_BY_AFTER_A_FAILURE",
                        "member/MemberLeases.java",
                        "!view.isFree(lease.number()) || unreadable",
                        "unreadable"),
                changed("ANOTHER_COUNT_GIVES_NO_HEAD_START", "Rebalancer.java", "!countsAgree);", "false);"),
                changed(
                        "AN_EXTRA_LEASE_IS_KEPT",
                        "plan/TransferPlanner.java",
                        "partition.transferTo(self.lease());",
                        ""),
                changed(
                        "A_FREE_LEASE_IS_RELEASED_AT_ONCE",
                        "member/MemberLeases.java",
                        "POLLS_BEFORE_RELEASE = 3",
                        "POLLS_BEFORE_RELEASE = 0"),
                changed(
                        "A_VACANT_LEASE_IS_AWAITED_FOR_EVER",
                        "member/MemberLeases.java",
                        "unused -> nowNs) < context.intervalNs()",
                        "unused -> nowNs) >= 0"),
                changed(
                        "OLD_ASSIGNMENTS_STAY_IN_MEMORY",
                        "member/MemberReader.java",
                        "trim(read, member, view) :",
                        "read :"),
                changed(
                        "A_NEW_INSTANCE_GETS_PARTITIONS_AT_ONCE",
                        "member/Heartbeats.java",
                        "&& known.renewed && known.heartbeat.renewals() >= RENEWALS_BEFORE_TRANSFER",
                        ""),
                changed(
                        "A_SILENT_INSTANCE_GETS_PARTITIONS",
                        "member/Heartbeats.java",
                        "&& nowNs - of(member).changedNs < silentAfterNs",
                        ""),
                changed(
                        "NEWCOMERS_ARE_NOT_AWAITED",
                        "plan/TransferPlanner.java",
                        "INTERVALS_FOR_NEWCOMERS = 2",
                        "INTERVALS_FOR_NEWCOMERS = 0"),
                changed(
                        "NEWCOMERS_ARE_AWAITED_FOR_EVER",
                        "plan/TransferPlanner.java",
                        "INTERVALS_FOR_NEWCOMERS = 2",
                        "INTERVALS_FOR_NEWCOMERS = 1000"),
                changed(
                        "A_TRANSFER_IS_NOT_ANNOUNCED",
                        "plan/TransferPlanner.java",
                        "announced.contains(receiver) && nowNs - sinceNs >= context.pollNs() &&",
                        ""),
                changed(
                        "ALL_TRANSFERS_STOP_AT_ONCE",
                        "plan/TransferPlanner.java",
                        "STOPS_AT_ONCE = 20",
                        "STOPS_AT_ONCE = 10_000"),
                changed(
                        "FAILING_ENDS_ARE_AWAITED",
                        "plan/TransferPlanner.java",
                        "partition.endFailure() == null &&",
                        ""),
                changed("THE_RECEIVER_IS_NOT_AWAITED", "plan/TransferPlanner.java", "- arriving(view, announced)", ""),
                changed(
                        "THE_RECEIVER_IS_AWAITED_FOR_EVER",
                        "plan/TransferPlanner.java",
                        "context.nowNs() - lastStopNs >= context.pollNs()",
                        "false"),
                changed(
                        "RECORDS_ARE_NOT_AWAITED",
                        "member/View.java",
                        "assignment.opened() != assignment.number()",
                        "false"),
                changed("THE_SENDER_READS_SLOWLY", "member/MemberReader.java", "|| isReceiver(view, member, own)", ""),
                changed(
                        "ORPHANS_BEGIN_BEFORE_THEY_MOVE",
                        "plan/TransferPlanner.java",
                        "rank == Rank.REFUSED || rank == Rank.NOT_BEGUN",
                        "rank == Rank.REFUSED"),
                changed(
                        "A_NEW_VERSION_OF_A_STATE_IS_NOT_READ",
                        "member/MemberReader.java",
                        "|| !now.state().equals(before.state())",
                        ""),
                changed(
                        "ALL_STATES_ARE_READ_AT_REST",
                        "member/MemberReader.java",
                        "due && (isBusy(nowNs) || !isCurrent)",
                        "due"),
                changed(
                        "A_RECEIVER_POLLS_NO_FASTER",
                        "member/MemberReader.java",
                        "Math.min(delayNs, FAST_POLL_NS)",
                        "delayNs"),
                changed(
                        "A_FAILED_START_HAS_NO_BACK_OFF",
                        "work/PartitionRunner.java",
                        "failures.mayRetry(partition.number())",
                        "true"),
                changed(
                        "A_FAILING_INSTANCE_ACCEPTS_MORE",
                        "work/StartFailures.java",
                        "if (refused.isEmpty()) {",
                        "if (true) {"),
                changed("A_FAILING_INSTANCE_GETS_NO_TRIAL", "work/StartFailures.java", "accepted + 1", "accepted"),
                changed(
                        "A_REFUSED_PARTITION_COMES_BACK",
                        "plan/TransferPlanner.java",
                        "&& !other.refuses(partition.number())",
                        ""),
                changed(
                        "A_HEALTHY_PARTITION_LEAVES_FOR_A_REFUSED_ONE",
                        "plan/TransferPlanner.java",
                        "isRefused || healthy > 0",
                        "true"),
                changed(
                        "A_POLL_ANSWERS_EVERY_READ",
                        "member/PolledLeaseStore.java",
                        "polled.getAndSet(null)",
                        "polled.get()"),
                changed(
                        "A_POLL_ANSWERS_FOR_FILES",
                        "member/PolledLeaseStore.java",
                        "store.hasConditionalWrites()",
                        "true"),
                changed(
                        "AN_OUTDATED_CACHE_IS_BELIEVED",
                        "member/PolledLeaseStore.java",
                        "outdated ? store.read() : found",
                        "found"));
    }
}
