package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry of the state that holds the record of one job. Only its writes do I/O. Thread-safe. */
final class RecordEntry {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    /** A record from further ahead would block the job until then. */
    private static final Duration MAX_CLOCK_LEAD = Duration.ofDays(1);

    private final String name;
    private final String key;

    RecordEntry(String name) {
        this.name = name;
        this.key = ReservedEntries.PREFIX + "job/" + name;
    }

    String name() {
        return name;
    }

    /** The record, adapted to the schedule. Null if the job is new. */
    @Nullable
    JobRecord read(Lease term, Schedule schedule, Instant now) {
        String text = text(term);
        JobRecord found = text == null ? null : JobRecord.parse(text);
        if (found == null || found.updated().isAfter(now.plus(MAX_CLOCK_LEAD))) {
            if (text != null) {
                LOG.warn(
                        "{}: the record of the job {} is damaged, or more than a day ahead of this clock. The job"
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
        LOG.warn(
                "{}: the job {} has another schedule or time zone than on an earlier leader: '{}' instead of '{}'. It"
                        + " continues at {}",
                term,
                name,
                schedule.id(),
                found.schedule(),
                next);
        return found.withSchedule(schedule.id(), next, now);
    }

    boolean holds(Lease term, JobRecord record) {
        return record.format().equals(text(term));
    }

    /** Writes outside any transaction. */
    void write(Lease term, JobRecord record) {
        state(term).commitAlone(Map.of(key, record.format()), Set.of());
    }

    /** Returns false if the state knows no transaction of this thread. */
    boolean writeWithTransaction(Lease term, JobRecord record) {
        return state(term).commitWithTransaction(key, record.format());
    }

    private @Nullable String text(Lease term) {
        return state(term).acknowledged().get(key);
    }

    private static TransactionalState state(Lease term) {
        return (TransactionalState) term.state();
    }
}
