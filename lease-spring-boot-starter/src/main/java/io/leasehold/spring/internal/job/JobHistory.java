package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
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
final class JobHistory {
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
            record = read(current, first);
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

    /** Whether the time has completed before. An interval job is called only for times that are due. */
    synchronized boolean isDone(Lease current, Instant time) {
        boolean done = open(current, time).hasCompleted(time) && mode == Mode.RECORDED;
        if (done) {
            LOG.info("{}: the job {} has already run for {}, and is skipped", current, name, time);
        }
        return done;
    }

    synchronized void begin(Instant time) {
        running++;
        runningUntil = following(time, clock.instant());
    }

    /** Adds the completed run to the thread's transaction, and returns the record that commits with it. */
    @Nullable
    JobRecord joinTransaction(Lease current, Instant time, boolean threw) {
        if (!isStored()) {
            return null;
        }
        JobRecord completed = completed(time, threw);
        state(current).commitReserved(key, completed.format());
        return completed;
    }

    /**
     * Counts a run, and stores its record unless its transaction has done so. A run that has thrown is complete only if its
     * transaction has committed all the same.
     */
    void end(Lease current, Instant time, boolean threw, @Nullable JobRecord joined) {
        try {
            count(threw);
            update(time, threw, joined != null && joined.format().equals(stored(current)) ? joined : null);
            store(current);
        } catch (RuntimeException e) {
            LOG.warn(
                    "{}: the run of the job {} for {} can't be recorded, so the next leader may repeat it: {}",
                    current,
                    name,
                    time,
                    Failures.describe(e));
        }
    }

    private synchronized void count(boolean threw) {
        running--;
        failures += threw ? 1 : 0;
        successes += threw ? 0 : 1;
    }

    private synchronized void update(Instant time, boolean threw, @Nullable JobRecord committed) {
        JobRecord before = Objects.requireNonNull(record);
        if (committed != null && !isOvertaken(time)) {
            record = committed;
        } else {
            record = threw ? before.withFailure(time, clock.instant()) : completed(time, false);
        }
    }

    private synchronized JobRecord completed(Instant time, boolean threw) {
        JobRecord before = Objects.requireNonNull(record);
        Instant now = clock.instant();
        return isOvertaken(time) ? before : before.withCompletion(time, following(time, now), threw, now);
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
                state(current).commitAlone(Map.of(key, text), Set.of());
            }
        }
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
                nextRun,
                running > 0,
                overdue.isNegative() ? Duration.ZERO : overdue,
                successes,
                failures,
                missed);
    }
}
