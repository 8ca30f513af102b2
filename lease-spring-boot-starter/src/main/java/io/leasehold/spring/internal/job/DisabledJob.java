package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.leasehold.spring.internal.work.RecordBatch;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A schedule with the cron expression {@code -}. The leader marks the job's record, so that no leader catches up. Thread-safe. */
final class DisabledJob implements LeaseJobs.Entry, LeaseJobs.Recorder {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final FormerNames formerNames;
    private final RecordEntry entry;
    private final BooleanSupplier cancelled;
    private volatile boolean unwritten;
    private volatile boolean awaitsBatch;

    DisabledJob(MethodSchedules schedules, String name, BooleanSupplier cancelled) {
        this.formerNames = schedules.formerNames();
        this.entry = new RecordEntry(name);
        this.cancelled = cancelled;
    }

    @Override
    public void onTerm(@Nullable Lease term) {
        if (term != null && term.keepsState()) {
            unwritten = true;
            awaitsBatch = true;
        }
    }

    @Override
    public void addFirstRecord(Lease term, RecordBatch batch) {
        if (awaitsBatch) {
            awaitsBatch = false;
            JobRecord record = recordToWrite(term);
            batch.add(record == null ? Map.of() : entry.prepareWrite(term, record), () -> unwritten = false);
        }
    }

    private @Nullable JobRecord recordToWrite(Lease term) {
        if (!unwritten || isCancelled()) {
            return null;
        }
        formerNames.remember(term);
        return entry.disabled(term);
    }

    @Override
    public boolean isUnwritten() {
        return unwritten;
    }

    @Override
    public void storeAgain(Lease term) {
        try {
            JobRecord record = recordToWrite(term);
            if (record != null) {
                entry.write(term, record);
            }
            unwritten = false;
        } catch (RuntimeException e) {
            LOG.debug("{}: the record of the job {} can't be written yet", term, entry.name(), e);
        }
    }

    @Override
    public boolean isCancelled() {
        return cancelled.getAsBoolean();
    }

    @Override
    public LeaseJobs.Recorder recorder() {
        return this;
    }

    @Override
    public LeaseJobs.@Nullable Control control() {
        return null;
    }

    @Override
    public @Nullable JobStatus status() {
        return null;
    }
}
