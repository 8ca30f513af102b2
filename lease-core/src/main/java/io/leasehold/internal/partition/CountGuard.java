package io.leasehold.internal.partition;

import io.leasehold.internal.partition.member.MemberReader.Reading;
import io.leasehold.internal.partition.member.MemberStore;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.internal.partition.member.PartitionContext;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an instance from checkpoints that depend on another number of partitions. The old instances of a rolling update can
 * write the first ones at any time, so it checks again after each takeover. Used by the polling thread.
 */
final class CountGuard {
    private final PartitionContext context;
    private final MemberStore store;
    private boolean settled;
    private @Nullable List<MemberTerm> checkedTerms;
    private long checkedNs;
    private OptionalInt other = OptionalInt.empty();

    CountGuard(PartitionContext context, MemberStore store) {
        this.context = context;
        this.store = store;
        this.settled = context.isHint() || context.isIndependent();
    }

    /** Why this instance must hold no member lease; null if it may. To be asked before it writes its own number. */
    @Nullable
    String refusal(Reading reading) {
        if (settled) {
            return null;
        }
        List<MemberTerm> terms = List.copyOf(reading.terms().values());
        // A check can read every record.
        boolean isDue =
                other.isPresent() ? context.nowNs() - checkedNs >= context.ttlNs() : !terms.equals(checkedTerms);
        if (isDue) {
            other = new StoredCheckpoints(reading.view().states(), number -> Optional.of(store.record(number)))
                    .otherCount(context.count());
            checkedTerms = reading.failures().isEmpty() ? terms : null;
            checkedNs = context.nowNs();
        }
        return other.isEmpty()
                ? null
                : "The checkpoints were written for " + other.getAsInt() + " partitions, and this instance has "
                        + context.count()
                        + ", so work could be repeated or skipped. It takes no partition. Keep the number"
                        + " at " + other.getAsInt()
                        + ", or declare the partitions independent if their checkpoints fit any"
                        + " number. See lease-spring-boot-starter/docs/partitions.md#changing-the-number-of-partitions.";
    }

    /** Ends the checks. Once this instance has joined and all numbers agree, another one belongs to an instance that waits. */
    void settle() {
        settled = true;
    }
}
