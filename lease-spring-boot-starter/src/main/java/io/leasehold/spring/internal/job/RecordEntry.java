package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.state.OrderedEntry;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry of the state that holds the record of one job. Only its writes do I/O. Thread-safe. */
final class RecordEntry {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    /** A record from further ahead would block the job until then. */
    static final Duration MAX_CLOCK_LEAD = Duration.ofDays(1);

    private static final String DISABLED = "cron -";

    /** The record that the thread's last transaction has committed. An overlapping run can replace it at once. */
    private static final ThreadLocal<@Nullable String> COMMITTED = new ThreadLocal<>();

    /**
     * Runs that overlap can commit in any order, and none may replace the record of a later one.
     *
     * @param inherited what the term has found in the entry. Its runs don't count, because {@link #read} may have ignored it
     */
    private record Order(@Nullable JobRecord inherited) implements OrderedEntry {
        @Override
        public boolean isAhead(String stored, String written) {
            JobRecord found = parse(stored);
            JobRecord next = parse(written);
            return found != null
                    && next != null
                    && found.isAheadOf(next)
                    && (inherited == null || !Objects.equals(found.completed(), inherited.completed()));
        }

        @Override
        public void committed(String written) {
            COMMITTED.set(written);
        }
    }

    /** Chooses the record that a job continues from. */
    interface Choice {
        @Nullable
        JobRecord choose(Lease term, @Nullable JobRecord own, String schedule);
    }

    private final String name;
    private final String key;
    private final Choice choice;

    RecordEntry(String name) {
        this(name, (term, own, schedule) -> own);
    }

    RecordEntry(String name, Choice choice) {
        this.name = name;
        this.key = keyOf(name);
        this.choice = choice;
    }

    static String keyOf(String name) {
        return ReservedEntries.PREFIX + "job/" + name;
    }

    static Map<String, String> entries(Lease term) {
        return state(term).acknowledged();
    }

    String name() {
        return name;
    }

    /** The record, adapted to the schedule. Null if the job is new. */
    @Nullable
    JobRecord read(Lease term, Schedule schedule, Instant now) {
        String text = text(term);
        JobRecord found = choice.choose(term, parse(text), schedule.id());
        if (found == null || found.updated().isAfter(now.plus(MAX_CLOCK_LEAD))) {
            if (text != null) {
                LOG.warn(
                        "{}: the record of the job {} is damaged, or is dated more than a day in the future. The job"
                                + " counts as new",
                        term,
                        name);
            }
            return null;
        }
        if (found.schedule().equals(schedule.id())) {
            return found;
        }
        Instant next = schedule.afterChange(found, now);
        if (!found.schedule().equals(DISABLED)) {
            LOG.warn(
                    "{}: the job {} has another schedule or time zone than on an earlier leader: '{}' instead of '{}'."
                            + " It continues at {}",
                    term,
                    name,
                    schedule.id(),
                    found.schedule(),
                    next);
        }
        return found.withSchedule(schedule.id(), next, now).withDue(null);
    }

    private static @Nullable JobRecord parse(@Nullable String text) {
        return text == null ? null : JobRecord.parse(text);
    }

    /**
     * The record with {@code cron -} as its schedule; null if there is nothing to change. A leader treats that as a changed
     * schedule, so it doesn't catch up the times during which the job was switched off.
     */
    @Nullable
    JobRecord disabled(Lease term) {
        JobRecord found = parse(text(term));
        return found == null || found.schedule().equals(DISABLED)
                ? null
                : found.withSchedule(DISABLED, Schedule.NEVER, found.updated());
    }

    /** Whether a leader that records the job with this schedule would continue from a stored record. */
    boolean existsFor(Lease term, Schedule schedule) {
        JobRecord found = term.keepsState() ? parse(text(term)) : null;
        return found != null && found.schedule().equals(schedule.id());
    }

    /** Keeps a later leader from repeating the runs that this term won't record. */
    void forgetDueTime(Lease term) {
        JobRecord found = parse(text(term));
        if (found != null && found.due() != null) {
            write(term, found.withDue(null));
        }
    }

    boolean holds(Lease term, JobRecord record) {
        return record.format().equals(text(term));
    }

    /** Whether the thread's last transaction has committed with this record. Throws if its outcome is unknown. */
    boolean hasCommitted(Lease term, JobRecord record) {
        return holds(term, record) || record.format().equals(COMMITTED.get());
    }

    private void keepInOrder(Lease term) {
        state(term).keepInOrder(key, new Order(parse(text(term))));
    }

    /** Writes outside any transaction. */
    void write(Lease term, JobRecord record) {
        state(term).commitAlone(prepareWrite(term, record), Set.of());
    }

    /** Returns the entry to commit. */
    Map<String, String> prepareWrite(Lease term, JobRecord record) {
        keepInOrder(term);
        return Map.of(key, record.format());
    }

    /**
     * Returns false if the state knows no transaction of this thread.
     *
     * @param deferrable whether the record may follow the transaction, instead of failing it with a conflict
     */
    boolean writeWithTransaction(Lease term, JobRecord record, boolean deferrable) {
        COMMITTED.remove();
        keepInOrder(term);
        if (deferrable) {
            state(term).allowDeferring(key);
        }
        return state(term).commitWithTransaction(key, record.format());
    }

    private @Nullable String text(Lease term) {
        return entries(term).get(key);
    }

    private static TransactionalState state(Lease term) {
        return (TransactionalState) term.state();
    }
}
