package io.leasehold.store;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a lease: one term, as its holder last wrote it. Immutable.
 *
 * @param holder the holder's id, which is unique for each start of each lease object
 * @param claim a random id that distinguishes this claim from all others
 * @param epoch the term's number (the fencing token), starting at 1
 * @param sequence 0 in the claim. It rises with every later attempt to write, so that no two writes are equal
 * @param ttl how long the lease stays valid after its last change. Each standby measures this on its own clock
 * @param expiresAt the holder's wall-clock time of the write, plus the ttl. It is used for display and by a starting
 *     process to detect an expired lease
 * @param released whether the holder has released the lease after its work stopped
 * @param state the newest version of the state that the holder knew. No later term begins with an older state, except
 *     in a database, which loses the work together with the state
 * @param process the name of the holder's process for crash detection, or empty if it is unknown
 * @param terms the history of recent terms, as text. A store keeps it unchanged, and may omit it from the condition of
 *     a write
 */
public record LeaseRecord(
        String holder,
        String claim,
        long epoch,
        long sequence,
        Duration ttl,
        Instant expiresAt,
        boolean released,
        StateVersion state,
        String process,
        String terms) {

    /**
     * An entry in the history of recent terms. The times come from the holder's wall clock.
     *
     * @param holder the holder's id
     * @param epoch the term's number
     * @param begun the time of the claim
     * @param ended the time of the release, or of the last renewal if there was no release; null while the term lasts
     * @param reason why the term ended, in a few words; empty while the term lasts
     */
    public record Term(
            String holder,
            long epoch,
            Instant begun,
            @Nullable Instant ended,
            String reason) {}

    /**
     * Creates a record without a state version, a process name or a history.
     *
     * @param holder the holder's id
     * @param claim the random id of the claim
     * @param epoch the term's number
     * @param sequence the number of the write
     * @param ttl how long the lease stays valid after its last change
     * @param expiresAt when the lease expires on the holder's wall clock
     * @param released whether the holder has released the lease
     */
    public LeaseRecord(
            String holder, String claim, long epoch, long sequence, Duration ttl, Instant expiresAt, boolean released) {
        this(holder, claim, epoch, sequence, ttl, expiresAt, released, StateVersion.NONE, "", "");
    }

    /**
     * Creates the record that renews this term.
     *
     * @param newSequence the number of the write
     * @param newTtl the ttl that applies from now on
     * @param newExpiresAt when the lease expires on the holder's wall clock
     * @return the record to write
     */
    public LeaseRecord renewed(long newSequence, Duration newTtl, Instant newExpiresAt) {
        return new LeaseRecord(
                holder, claim, epoch, newSequence, newTtl, newExpiresAt, released, state, process, terms);
    }

    /**
     * Creates the record that releases this term.
     *
     * @param newSequence the number of the write
     * @return the record to write
     */
    public LeaseRecord released(long newSequence) {
        return new LeaseRecord(holder, claim, epoch, newSequence, ttl, expiresAt, true, state, process, terms);
    }

    /**
     * Copies this record with another state version.
     *
     * @param newState the newest known version of the state
     * @return the record to write
     */
    public LeaseRecord withState(StateVersion newState) {
        return new LeaseRecord(holder, claim, epoch, sequence, ttl, expiresAt, released, newState, process, terms);
    }

    /**
     * Copies this record with another history.
     *
     * @param newTerms the history of recent terms, as text
     * @return the record to write
     */
    public LeaseRecord withTerms(String newTerms) {
        return new LeaseRecord(holder, claim, epoch, sequence, ttl, expiresAt, released, state, process, newTerms);
    }

    /**
     * Checks whether both records belong to the same claim of the same holder.
     *
     * @param other the record to compare with
     * @return true for two writes of one term
     */
    public boolean sameClaim(LeaseRecord other) {
        return epoch == other.epoch && claim.equals(other.claim) && holder.equals(other.holder);
    }
}
