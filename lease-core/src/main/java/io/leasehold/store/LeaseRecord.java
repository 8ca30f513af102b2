package io.leasehold.store;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a lease: one term, as its holder wrote it last. Immutable.
 *
 * @param holder the holder's id; unique for each start of each lease object
 * @param claim a random text drawn for each claim, so that no two claims are ever alike
 * @param epoch the term's number, from 1; the fencing token
 * @param sequence 0 in the claim, higher with every later attempt to write, so that no two writes are alike
 * @param ttl how long the lease counts after its last change; the clock is the observer's own
 * @param expiresAt the holder's wall clock at the write plus the ttl: for people, and for a cold start
 * @param released whether the holder has given the lease up after its work had stopped
 * @param state the newest write of the state that the holder knew of. No later term begins with an older state, except in a
 *     database, which has then also lost the work
 * @param process what names the holder's process, so that others can find out whether it has ended; empty if unknown
 * @param terms the last terms as a text, for people; stores keep it as it is, and may leave it out of a write's condition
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
     * One of the last terms, for people. Times are those of its holder's clock.
     *
     * @param holder the holder's id
     * @param epoch the term's number
     * @param begun when it was claimed
     * @param ended when it was released, or else renewed for the last time; null while it lasts
     * @param reason why it ended, in a few words; empty while it lasts
     */
    public record Term(
            String holder,
            long epoch,
            Instant begun,
            @Nullable Instant ended,
            String reason) {}

    /**
     * A term that knows of no state, and whose holder's process is unknown.
     *
     * @param holder the holder's id
     * @param claim a random text
     * @param epoch the term's number
     * @param sequence the number of the write
     * @param ttl how long the lease counts after its last change
     * @param expiresAt when it ends by the holder's wall clock
     * @param released whether the holder has given the lease up
     */
    public LeaseRecord(
            String holder, String claim, long epoch, long sequence, Duration ttl, Instant expiresAt, boolean released) {
        this(holder, claim, epoch, sequence, ttl, expiresAt, released, StateVersion.NONE, "", "");
    }

    /**
     * The same term after one more write.
     *
     * @param newSequence the number of the write
     * @param newTtl the ttl that counts from now on
     * @param newExpiresAt when it ends by the holder's wall clock
     * @return the record to write
     */
    public LeaseRecord renewed(long newSequence, Duration newTtl, Instant newExpiresAt) {
        return new LeaseRecord(
                holder, claim, epoch, newSequence, newTtl, newExpiresAt, released, state, process, terms);
    }

    /**
     * The same term, given up.
     *
     * @param newSequence the number of the write
     * @return the record to write
     */
    public LeaseRecord released(long newSequence) {
        return new LeaseRecord(holder, claim, epoch, newSequence, ttl, expiresAt, true, state, process, terms);
    }

    /**
     * The same record, with another state.
     *
     * @param newState the newest write of the state that is known
     * @return the record to write
     */
    public LeaseRecord withState(StateVersion newState) {
        return new LeaseRecord(holder, claim, epoch, sequence, ttl, expiresAt, released, newState, process, terms);
    }

    /**
     * The same record, with other terms.
     *
     * @param newTerms the last terms as a text
     * @return the record to write
     */
    public LeaseRecord withTerms(String newTerms) {
        return new LeaseRecord(holder, claim, epoch, sequence, ttl, expiresAt, released, state, process, newTerms);
    }

    /**
     * Whether both records were written for one claim of one holder.
     *
     * @param other the record to compare with
     * @return true for two writes of one term
     */
    public boolean sameClaim(LeaseRecord other) {
        return epoch == other.epoch && claim.equals(other.claim) && holder.equals(other.holder);
    }
}
