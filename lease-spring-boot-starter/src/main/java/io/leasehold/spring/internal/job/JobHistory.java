package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.LeaseJobs;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The record of one job in the current term, and the counts of its runs. Thread-safe. A status never waits for I/O. */
final class JobHistory implements LeaseJobs.History {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    /** A record from further ahead would block the job until then. */
    private static final Duration MAX_CLOCK_LEAD = Duration.ofDays(1);

    /** What is kept of a job's runs. */
    enum Mode {
        IN_MEMORY,
        RECORDED,
        CAUGHT_UP
    }

    private final String name;
    private final String key;
    private final Schedule schedule;
    private final Mode mode;
    private final Clock clock;
    private final Object writing = new Object();
    private @Nullable Lease term;
    private @Nullable JobRecord record;
    private @Nullable JobRecord inherited;

    /** Whether the state lacks the record, because its write has failed. */
    private volatile boolean unwritten;

    private boolean warned;
    private int running;
    private Instant runningUntil = Instant.MIN;
    private long successes;
    private long failures;
    private long missed;

    JobHistory(String name, Schedule schedule, Mode mode, Clock clock) {
        this.name = name;
        this.key = ReservedEntries.PREFIX + "job/" + name;
        this.schedule = schedule;
        this.mode = mode;
        this.clock = clock;
    }

    String name() {
        return name;
    }

    boolean isStored() {
        return mode != Mode.IN_MEMORY;
    }

    /**
     * Reads the record, unless this term has done so. Needs no I/O.
     *
     * @param first the first time if there is no record
     */
    synchronized JobRecord open(Lease current, Instant first) {
        if (record == null || !current.equals(term)) {
            JobRecord found = read(current, first);
            // After an outage, this instance may remember a run that its last term could not record.
            unwritten &= record != null && record.isAheadOf(found);
            record = unwritten ? Objects.requireNonNull(record) : found;
            inherited = record;
            term = current;
        }
        return record;
    }

    private JobRecord read(Lease current, Instant first) {
        Instant now = clock.instant();
        String text = stored(current);
        JobRecord found = text == null ? null : JobRecord.parse(text);
        if (found == null || found.updated().isAfter(now.plus(MAX_CLOCK_LEAD))) {
            if (text != null) {
                LOG.warn(
                        "{}: the record of the job {} is damaged, or more than a day ahead of this clock. The job"
                                + " counts as new",
                        current,
                        name);
            } else if (mode == Mode.CAUGHT_UP) {
                LOG.info("{}: the job {} is new, so no run before {} is caught up", current, name, first);
            }
            return new JobRecord(schedule.id(), now, first, null, null, false);
        }
        if (found.schedule().equals(schedule.id())) {
            return found;
        }
        Instant next = schedule.afterChange(found, now);
        LOG.warn(
                "{}: the job {} has another schedule or time zone than on an earlier leader: '{}' instead of '{}'. It"
                        + " continues at {}",
                current,
                name,
                schedule.id(),
                found.schedule(),
                next);
        return found.withSchedule(schedule.id(), next, now);
    }

    /** Whether an earlier term has completed the time. A job with {@code catchUp} is called only for times that are due. */
    synchronized boolean isDone(Lease current, Instant time) {
        JobRecord unused = open(current, time);
        boolean done =
                mode == Mode.RECORDED && Objects.requireNonNull(inherited).hasCompleted(time);
        if (done) {
            LOG.info("{}: the job {} has already run for {}, and is skipped", current, name, time);
        }
        return done;
    }

    /** Waits for {@link #storeAgain}, which must not overwrite the record of this run. */
    void begin(Instant time) {
        synchronized (writing) {
            synchronized (this) {
                running++;
                runningUntil = following(time, clock.instant());
            }
        }
    }

    /** Adds the completed run to the thread's transaction, and returns the record that commits with it. */
    @Nullable
    JobRecord joinTransaction(Lease current, Instant time, boolean threw) {
        if (!isStored()) {
            return null;
        }
        JobRecord completed = completed(time, threw);
        return state(current).commitWithTransaction(key, completed.format()) ? completed : null;
    }

    /** Whether a record that was added to a transaction has committed. */
    boolean hasCommitted(Lease current, @Nullable JobRecord joined) {
        return joined != null && joined.format().equals(stored(current));
    }

    /**
     * Counts a run, and stores its record unless its transaction has done so. The transaction decides whether the run is
     * complete: it can commit despite an exception, and roll back without one.
     *
     * @return whether the run has succeeded
     */
    boolean end(Lease current, Instant time, boolean threw, @Nullable JobRecord joined) {
        // Stays true if the outcome of the transaction is unknown.
        boolean failed = threw || joined != null;
        try {
            failed = update(time, threw, joined, hasCommitted(current, joined));
            store(current);
        } catch (RuntimeException e) {
            LOG.warn(
                    "{}: the run of the job {} for {} can't be recorded, so the next leader may repeat it{}: {}",
                    current,
                    name,
                    time,
                    unwritten && current.isHeld() ? " unless a retry succeeds" : "",
                    Failures.describe(e));
        } finally {
            count(failed);
        }
        return !failed;
    }

    private synchronized void count(boolean failed) {
        running--;
        failures += failed ? 1 : 0;
        successes += failed ? 0 : 1;
    }

    /** Returns whether the run has failed. */
    private synchronized boolean update(Instant time, boolean threw, @Nullable JobRecord joined, boolean committed) {
        boolean failed = threw || (joined != null && !committed);
        if (isOvertaken(time)) {
            return failed;
        }
        if (committed) {
            record = joined;
        } else {
            record =
                    failed ? Objects.requireNonNull(record).withFailure(time, clock.instant()) : completed(time, false);
        }
        return failed;
    }

    private synchronized JobRecord completed(Instant time, boolean threw) {
        JobRecord before = Objects.requireNonNull(record);
        Instant now = clock.instant();
        // An overtaken run changes only the field "updated", which later shows whether it has committed.
        return isOvertaken(time)
                ? before.withSchedule(before.schedule(), before.next(), now)
                : before.withCompletion(time, following(time, now), threw, now);
    }

    /** Asynchronous runs can overlap, and end in any order. */
    private boolean isOvertaken(Instant time) {
        return isStored() && Objects.requireNonNull(record).hasCompleted(time.plusNanos(1));
    }

    /** Spring skips the cron times that pass during a run. */
    private Instant following(Instant time, Instant now) {
        boolean skips = mode != Mode.CAUGHT_UP && schedule instanceof Schedule.Cron && now.isAfter(time);
        return schedule.after(skips ? now : time, now);
    }

    /** Writes the record if it differs from the stored one, outside any transaction. */
    void store(Lease current) {
        if (!isStored()) {
            return;
        }
        synchronized (writing) {
            String text = format();
            if (!text.equals(stored(current))) {
                // No retry after the term: a run that has outlived it may be incomplete.
                unwritten = current.isHeld();
                state(current).commitAlone(Map.of(key, text), Set.of());
            }
            unwritten = false;
        }
    }

    @Override
    public boolean isUnwritten() {
        return unwritten;
    }

    @Override
    public void storeAgain(Lease current) {
        synchronized (writing) {
            if (unwritten && current.isHeld() && isIdleIn(current)) {
                try {
                    store(current);
                    LOG.info("{}: the record of the job {} is written now", current, name);
                } catch (RuntimeException e) {
                    LOG.debug("{}: the record of the job {} still can't be written", current, name, e);
                }
            }
        }
    }

    private synchronized boolean isIdleIn(Lease current) {
        return running == 0 && current.equals(term);
    }

    private synchronized String format() {
        return Objects.requireNonNull(record).format();
    }

    private @Nullable String stored(Lease current) {
        return isStored() ? state(current).acknowledged().get(key) : null;
    }

    private static TransactionalState state(Lease current) {
        return (TransactionalState) current.state();
    }

    synchronized void missed(Lease current, Instant time, String remedy) {
        missed++;
        LOG.warn("{}: the job {} has no completed run for {}, and it isn't caught up. {}", current, name, time, remedy);
    }

    synchronized void warnOnce(String problem) {
        if (isStored() && !warned) {
            warned = true;
            LOG.warn("The job {} can be missed or repeated: {}", name, problem);
        }
    }

    synchronized JobStatus status(@Nullable Instant nextRun) {
        JobRecord known = term != null && !term.isSurrendering() ? record : null;
        Duration overdue = Duration.ZERO;
        if (known != null) {
            overdue = Duration.between(running > 0 && !known.failed() ? runningUntil : known.next(), clock.instant());
        }
        return new JobStatus(
                name,
                schedule.toString(),
                known == null ? null : known.last(),
                known != null && known.failed(),
                // During a run, the scheduler may not have chosen the next time yet.
                running > 0 && (nextRun == null || nextRun.isBefore(clock.instant())) ? runningUntil : nextRun,
                running > 0,
                overdue.isNegative() ? Duration.ZERO : overdue,
                successes,
                failures,
                missed);
    }
}
