package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.internal.work.LeaseJobs;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The first cron time after this instance's start. That time can pass while a release without the job leads, and no record
 * shows that. Guarded by {@link LeaseJobs}.
 */
final class FirstTime {
    private final JobRecorder recorder;
    private final LeaseJobs jobs;
    private final Schedule schedule;
    private final Instant time;
    private boolean hasLed;

    FirstTime(JobRecorder recorder, Schedule schedule, LeaseJobs jobs, Instant start) {
        this.recorder = recorder;
        this.schedule = schedule;
        this.jobs = jobs;
        this.time = schedule.first(start);
    }

    /**
     * To be called at the start of each term, before the record is written.
     *
     * @param next the time that is still to come
     * @return the time if the job is new and has missed it; otherwise null
     */
    @Nullable
    Instant missedBefore(Instant next, Lease term) {
        boolean isFirstTerm = !hasLed;
        hasLed = true;
        if (!isFirstTerm || !recorder.isStored() || !(schedule instanceof Schedule.Cron) || !time.isBefore(next)) {
            return null;
        }
        try {
            boolean isNew = !RecordEntry.entries(term).containsKey(RecordEntry.keyOf(recorder.name()));
            return isNew && !ranUnderOtherName(term, time) ? time : null;
        } catch (NotHolderException termIsEnding) {
            hasLed = false;
            return null;
        }
    }

    /** Whether a job that this instance lacks has run for the time. If so, the time is reported as missed. */
    boolean ranUnderOtherName(Lease term, Instant scheduled) {
        Map<String, String> entries;
        try {
            entries = new HashMap<>(RecordEntry.entries(term));
        } catch (NotHolderException termHasEnded) {
            return false;
        }
        entries.remove(RecordEntry.keyOf(recorder.name()));
        jobs.names().stream().map(RecordEntry::keyOf).forEach(entries::remove);
        boolean ran = entries.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(RecordEntry.keyOf("")))
                .flatMap(entry -> Stream.ofNullable(JobRecord.parse(entry.getValue())))
                .anyMatch(record -> record.schedule().equals(schedule.id()) && record.hasCompleted(scheduled));
        if (ran) {
            recorder.missed(
                    term,
                    scheduled,
                    "A removed job with the same schedule ran then, and may have been renamed to this one");
        }
        return ran;
    }
}
