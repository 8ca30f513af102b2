package io.leasehold.internal.partition.work;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;

import io.leasehold.internal.partition.member.PartitionContext;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Notices partition records that were deleted or edited while their work runs. Reads one record per renew interval, whatever the
 * number of partitions, and those that a transaction has failed to write. If one is missing, the others may be too, so all are
 * written again. Used by the polling thread.
 */
public final class RecordVerifier {
    private static final String RESTORE_FAILED = "{}: a partition record is missing, and restoring the records has"
            + " failed; retrying. Its checkpoints are lost if the work stops first. Check the store";

    private final PartitionContext context;
    private final AtomicBoolean running = new AtomicBoolean();
    private long verifiedAtNs;
    private int next;

    /** Negative unless a restore has failed within the last pass over all records. Used by the running check. */
    private long checksUntilWarning;

    public RecordVerifier(PartitionContext context) {
        this.context = context;
        this.verifiedAtNs = context.nowNs();
    }

    public void verifyIfDue(Collection<OwnedPartition> owned) {
        if (context.nowNs() - verifiedAtNs < context.intervalNs() || running.get()) {
            return;
        }
        verifiedAtNs = context.nowNs();
        List<OwnedPartition> open = owned.stream()
                .filter(partition -> partition.isWorkedOn() && partition.record() != null)
                .toList();
        if (!open.isEmpty()) {
            next = (next + 1) % open.size();
            List<OwnedPartition> samples = Stream.concat(
                            Stream.of(open.get(next)), open.stream().filter(OwnedPartition::takeJoinFailure))
                    .distinct()
                    .toList();
            context.workers().execute(() -> verify(samples, open));
        }
    }

    private void verify(List<OwnedPartition> samples, List<OwnedPartition> open) {
        running.set(true);
        checksUntilWarning--;
        try {
            if (samples.stream().anyMatch(RecordVerifier::isMissing)) {
                open.forEach(partition -> rewrite(partition, open.size()));
            }
        } catch (Exception e) {
            LOG.debug("{}: the partition records can't be verified", context.name(), e);
        } finally {
            running.set(false);
        }
    }

    /** Unexpected entries may come from a running commit. Only the record's session can tell that from an edit. */
    private static boolean isMissing(OwnedPartition partition) {
        PartitionRecord record = Objects.requireNonNull(partition.record());
        Map<String, String> stored = record.store().snapshot();
        if (!stored.isEmpty() && !stored.equals(record.state().acknowledged())) {
            partition.term().requestVerification(record.state());
        }
        return stored.isEmpty();
    }

    /** A write restores a deleted record. It stops the work if the record has another epoch, or was changed by hand. */
    private void rewrite(OwnedPartition partition, int records) {
        try {
            partition.state().commitAlone(Map.of(), Set.of());
        } catch (Exception e) {
            LOG.debug("{}: the record can't be rewritten", partition, e);
            if (!partition.isEnding()) {
                if (checksUntilWarning < 0) {
                    LOG.warn(RESTORE_FAILED, partition, e);
                }
                checksUntilWarning = records;
            }
        }
    }
}
