package io.leasehold.partition;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores partition records that were deleted while their work runs. Reads one record per renew interval, whatever the number of
 * partitions. If that one is damaged, the others may be too, so all are written again. Used by the polling thread.
 */
final class RecordVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    private final Setup setup;
    private final AtomicBoolean running = new AtomicBoolean();
    private long verifiedAtNs;
    private int turn;

    RecordVerifier(Setup setup) {
        this.setup = setup;
        this.verifiedAtNs = setup.nowNs();
    }

    void verifyIfDue(Collection<OwnedPartition> owned) {
        if (setup.nowNs() - verifiedAtNs < setup.intervalNs() || running.get()) {
            return;
        }
        verifiedAtNs = setup.nowNs();
        List<OwnedPartition> open = owned.stream()
                .filter(partition -> partition.isWorkedOn() && partition.record() != null)
                .toList();
        if (!open.isEmpty()) {
            turn = (turn + 1) % open.size();
            OwnedPartition sample = open.get(turn);
            setup.workers().execute(() -> verify(sample, open));
        }
    }

    private void verify(OwnedPartition sample, List<OwnedPartition> open) {
        running.set(true);
        try {
            PartitionRecord record = sample.record();
            if (record != null && !record.isIntact() && sample.isWorkedOn()) {
                open.forEach(RecordVerifier::rewrite);
            }
        } catch (RuntimeException e) {
            LOG.debug("{}: the record can't be verified", sample, e);
        } finally {
            running.set(false);
        }
    }

    /** A write restores a deleted record. It stops the work if the record has another epoch, or was changed by hand. */
    private static void rewrite(OwnedPartition partition) {
        Partition opened = partition.partition();
        try {
            if (opened != null) {
                opened.fencedState().commitAlone(Map.of(), Set.of());
            }
        } catch (RuntimeException e) {
            LOG.debug("{}: the record can't be written again", partition, e);
        }
    }
}
