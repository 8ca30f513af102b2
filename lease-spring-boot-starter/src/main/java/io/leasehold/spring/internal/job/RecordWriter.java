package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.leasehold.spring.internal.work.RecordBatch;
import java.time.Instant;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the record of one job outside any transaction, one write at a time. Thread-safe. Its lock comes before the
 * {@link JobRecorder}'s monitor, so that a status never waits for a write.
 */
final class RecordWriter implements LeaseJobs.Recorder {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final JobRecorder job;
    private final RecordEntry entry;
    private final RecordWarnings warnings;
    private final Lock writing = new ReentrantLock();

    /** Whether the state lacks the record, because its write has failed or is left to {@link #storeAgain}. */
    private volatile boolean unwritten;

    /** Whether the term's first record waits for those of the other jobs. */
    private volatile boolean awaitsBatch;

    RecordWriter(JobRecorder job, RecordEntry entry, RecordWarnings warnings) {
        this.job = job;
        this.entry = entry;
        this.warnings = warnings;
    }

    /** Unless a run has begun, changes the term's first record, and leaves its write to {@link #addFirstRecord}. */
    void beginTerm(Lease current, Runnable change) {
        whileWriting(() -> {
            if (job.isIdleIn(current)) {
                change.run();
                unwritten = job.isStored() && !entry.holds(current, job.latest());
                awaitsBatch = unwritten;
            }
        });
    }

    @Override
    public void addFirstRecord(Lease current, RecordBatch batch) {
        if (awaitsBatch) {
            batch.hold(writing);
            if (awaitsBatch && job.isIdleIn(current)) {
                awaitsBatch = false;
                batch.add(entry.prepareWrite(current, job.latest()), this::markWritten);
            }
        }
    }

    /**
     * Stores that a cron time is no longer due, so that the next leader can tell a run that was cut off from one that never
     * began. Returns false if the write has failed. The time then stays due.
     */
    boolean pass(Lease current, Instant time) {
        writing.lock();
        try {
            if (job.pass(time)) {
                store(current);
            }
            return true;
        } catch (RuntimeException e) {
            job.setDue(time);
            warnings.waitingRun(current, time, e);
            return false;
        } finally {
            writing.unlock();
        }
    }

    /** Undoes {@link #pass} for a run that hasn't begun after all. The end of the term writes the record. */
    void takeBack(Instant time) {
        job.setDue(time);
        markChanged();
    }

    /** Stores that a time was deliberately skipped, now or with a retry. */
    void skip(Lease current, Instant time) {
        if (job.pass(time)) {
            markChanged();
            awaitsBatch = false;
            storeAgain(current);
        }
    }

    /** Writes a record that waits for its batch or still has the time as due, and then begins the run before any other write. */
    void beginRun(Lease current, Instant time, Runnable begin) {
        whileWriting(() -> {
            try {
                if (job.pass(time) || (awaitsBatch && job.isIdleIn(current))) {
                    store(current);
                }
            } catch (RuntimeException e) {
                warnings.unusableRecord(current, e);
            }
            begin.run();
        });
    }

    /** Writes the record if it differs from the stored one. */
    void store(Lease current) {
        if (!job.isStored()) {
            return;
        }
        whileWriting(() -> {
            awaitsBatch = false;
            JobRecord latest = job.latest();
            if (!entry.holds(current, latest)) {
                // The write isn't retried after the term: a run that has outlived its term may be incomplete.
                unwritten = current.isHeld();
                entry.write(current, latest);
            }
            unwritten = false;
        });
    }

    @Override
    public void storeAgain(Lease current) {
        whileWriting(() -> {
            if (unwritten && !awaitsBatch && current.isHeld() && job.isIdleIn(current)) {
                try {
                    store(current);
                    LOG.debug("{}: the record of the job {} is written now", current, job.name());
                } catch (RuntimeException e) {
                    LOG.debug("{}: the record of the job {} still can't be written", current, job.name(), e);
                }
            }
        });
    }

    @Override
    public boolean isUnwritten() {
        return unwritten;
    }

    /** Leaves the write of a changed record to {@link #storeAgain}. */
    void markChanged() {
        unwritten = job.isStored();
    }

    void markWritten() {
        unwritten = false;
    }

    private void whileWriting(Runnable action) {
        writing.lock();
        try {
            action.run();
        } finally {
            writing.unlock();
        }
    }
}
