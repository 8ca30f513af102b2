package io.leasehold.mutants;

import io.leasehold.simulation.SimulationChecks.Rule;
import java.util.List;

/** The rules of the election, each taken out. */
final class ElectionMutants {
    private static final String ELECTION = "internal/election/Election.java";
    private static final String STANDBY = "internal/election/Standby.java";
    private static final String CLAIMANT = "internal/election/Claimant.java";
    private static final String LEADER = "internal/election/Leader.java";

    private ElectionMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.explored(
                        "A_TERM_COUNTS_FROM_ITS_ANSWER",
                        "two processes, longer ttls",
                        Rule.ONE_HOLDER,
                        Mutant.edit(LEADER, "if (term.confirm(begun)) {", "if (term.confirm(clock.now())) {")),
                Mutant.simulated(
                        "A_CLAIM_COUNTS_FROM_ITS_ANSWER",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                ELECTION,
                                "won.begun(), candidate.clock(),",
                                "candidate.clock().now(), candidate.clock(),")),
                Mutant.explored(
                        "A_LATE_RENEW_COUNTS",
                        "two processes",
                        Rule.A_TERM_NEVER_COMES_BACK,
                        Mutant.A_LATE_RENEW_COUNTS),
                Mutant.explored(
                        "AN_UNVERIFIED_RENEW_MOVES_THE_DEADLINE",
                        "two processes, reads fail",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                LEADER,
                                "renewal.unverified(failure);",
                                "term.confirm(begun); renewal.unverified(failure);"),
                        Mutant.A_LATE_RENEW_COUNTS),
                Mutant.explored(
                        "THE_DEADLINE_NEVER_COMES",
                        "two processes",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                "internal/term/Term.java", "return clock.elapsedNsSince(at.confirmed);", "return 0;")),
                Mutant.explored(
                        "A_CLAIM_NAMES_ITS_OWN_TTL",
                        "three processes, different ttls, a renew is slow",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                CLAIMANT,
                                "return before.ttl().compareTo(own) > 0 ? before.ttl() : own;",
                                "return own;"),
                        Mutant.A_LATE_RENEW_COUNTS),
                Mutant.explored(
                        "A_RELEASE_DOES_NOT_WAIT_FOR_THE_WORK",
                        "two processes step down",
                        Rule.RELEASED_AFTER_THE_WORK,
                        Mutant.edit(
                                LEADER,
                                "if (listeners.haveStopped() && (state == null || state.prepareRelease())) {",
                                "if (term.isDraining()) {")),
                Mutant.explored(
                        "RENEWALS_END_AT_THE_DRAIN_TIMEOUT",
                        "two processes, the work stops slowly",
                        Rule.RENEWED_WHILE_THE_WORK_STOPS,
                        Mutant.edit(
                                LEADER,
                                "listeners.areIdle() && term.drainTimeoutPassed()",
                                "term.drainTimeoutPassed()")),
                Mutant.explored(
                        "WORK_THAT_HANGS_IS_RENEWED_FOR_EVER",
                        "two processes, the work stops slowly",
                        Rule.NOT_RENEWED_PAST_THE_LIMIT,
                        Mutant.edit(LEADER, "term.drainLimitPassed() ||", "")),
                Mutant.explored(
                        "A_DRAINING_TERM_HAS_NO_DEADLINE",
                        "two processes, the work stops slowly",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                "internal/term/Term.java",
                                "return clock.elapsedNsSince(at.confirmed);",
                                "return at.stage == Stage.DRAINING ? 0 : clock.elapsedNsSince(at.confirmed);")),
                Mutant.explored(
                        "A_GARBLED_LEASE_IS_WAITED_FOR_THE_OWN_TTL",
                        "two processes, the lease is garbled",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                STANDBY,
                                "found.record() != null ? found.record().ttl() : memory.longestTtl();",
                                "found.record() != null ? found.record().ttl() : candidate.settings().ttl();")),
                Mutant.explored(
                        "A_LOST_EPOCH_NEED_NOT_LAST",
                        "two processes, the lease is emptied",
                        Rule.ONE_HOLDER,
                        Mutant.edit(STANDBY, "epochsLost ? expiresInNs(found, beforeRead, true) : 0;", "0;")),
                Mutant.explored(
                        "A_CHANGE_IS_DATED_BEFORE_THE_READ",
                        "two processes",
                        Rule.ONE_HOLDER,
                        Mutant.edit(STANDBY, "observe(found);", "observe(found, beforeRead);"),
                        Mutant.edit(
                                STANDBY,
                                "private void observe(LeaseSnapshot found) {",
                                "private void observe(LeaseSnapshot found, Moment beforeRead) {"),
                        Mutant.edit(STANDBY, "seenAtNs = clock.nanoTime();", "seenAtNs = beforeRead.monotonicNs();")),
                Mutant.explored(
                        "THE_FLOOR_IS_IGNORED",
                        "two processes, the lease is emptied",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                "internal/election/StoreValidator.java",
                                "readFailure = null; return head;",
                                "readFailure = null; return new StateHead(0, head.leaseId(), head.newest());")),
                Mutant.simulated(
                        "WORK_THAT_DID_NOT_CONFIRM_ITS_END_HAS_STOPPED",
                        Rule.RELEASED_AFTER_THE_WORK,
                        Mutant.edit(
                                "internal/election/ListenerNotifier.java",
                                "mark(Work.STOP_FAILED);",
                                "mark(Work.STOPPED);")),
                Mutant.simulated(
                        "THE_WALL_CLOCK_IS_NOT_ASKED",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                "internal/LeaseClock.java",
                                "return Math.max(monotonicNs - earlier.monotonicNs, TimeUnit.MILLISECONDS.toNanos(wallMs - earlier.wallMs));",
                                "return monotonicNs - earlier.monotonicNs;")),
                Mutant.explored(
                        "A_STANDBY_WAITS_HALF_A_TTL",
                        "two processes",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                STANDBY,
                                "return wait.toNanos() - (beforeRead",
                                "return wait.toNanos() / 2 - (beforeRead")),
                Mutant.simulated(
                        "THE_WALL_CLOCK_IS_TRUSTED",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                STANDBY,
                                "boolean vacant = isFree(found)",
                                "boolean vacant = isFree(found) || (found.record() != null && found.record().expiresAt().toEpochMilli() < beforeRead.wallMs())")),
                Mutant.explored(
                        "A_FLOOR_THAT_ROSE_IS_NO_CHANGE",
                        "two processes, the lease is emptied",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                STANDBY, "if (head.epoch() > highestKnown) {", "if (head.epoch() < highestKnown) {")),
                Mutant.simulated(
                        "THE_OWN_RECORD_IS_CLAIMED_WHILE_THE_WORK_GOES_ON",
                        Rule.RELEASED_AFTER_THE_WORK,
                        Mutant.edit(STANDBY, "workHasStopped && isLeftFromOwnTerm", "isLeftFromOwnTerm")),
                Mutant.explored(
                        "THE_OWN_RECORD_IS_NOT_COMPARED_WITH_THE_STATE",
                        "two processes, the leader was frozen, the lease is restored",
                        Rule.ONE_HOLDER,
                        Mutant.edit(
                                STANDBY,
                                "boolean epochsLost = found",
                                "boolean epochsLost = !isLeftFromOwnTerm(found, beforeRead) && found")),
                Mutant.explored(
                        "A_CLAIM_LEADS_WITHOUT_A_SEAL",
                        "two processes, the lease is emptied",
                        Rule.AN_EPOCH_IS_HELD_ONCE,
                        Mutant.edit(
                                CLAIMANT,
                                "session = open(claim);",
                                "session = claim.record().epoch() > 0 ? null : open(claim);")));
    }
}
