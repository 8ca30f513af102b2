package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.job.JobRecorder.Mode;
import java.time.Instant;

/** How a run or a skipped time changes the record of a job. Immutable. */
record RecordRules(Schedule schedule, Mode mode) {

    /** Whether the record has {@link JobRecord#due()}. */
    boolean recordsBegins() {
        return mode == Mode.RECORDED && schedule instanceof Schedule.Cron;
    }

    /** No time before the given one is left to the next leader. */
    JobRecord dueFrom(JobRecord before, Instant time) {
        return recordsBegins() ? before.withDueFrom(time) : before;
    }

    JobRecord completed(JobRecord before, JobRecord.Run run, Instant now) {
        // An overtaken run changes only the field "updated", which later shows whether it has committed.
        if (isOvertaken(before, run.time())) {
            return before.withSchedule(before.schedule(), before.next(), now);
        }
        Instant next = following(run, now);
        return dueFrom(before.withCompletion(run, next, now), next);
    }

    JobRecord failed(JobRecord before, JobRecord.Run run, Instant now) {
        return dueFrom(before.withFailure(run, now), following(run, now));
    }

    /** Passes a time that has found the method running, once that other run has ended. */
    JobRecord skipped(JobRecord before, Instant time, Instant now) {
        Instant next = following(time, now);
        boolean moves = !before.failed() && next.isAfter(before.next());
        return dueFrom(moves ? before.withSchedule(before.schedule(), next, now) : before, next);
    }

    /** Asynchronous runs can end in any order. */
    boolean isOvertaken(JobRecord record, Instant time) {
        return mode != Mode.IN_MEMORY && record.hasCompleted(time.plusNanos(1));
    }

    private Instant following(JobRecord.Run run, Instant now) {
        return run.delaysNextTime() ? schedule.after(run.time(), now) : following(run.time(), now);
    }

    /** Spring skips the cron times that pass during a run. */
    Instant following(Instant time, Instant now) {
        boolean skips = mode != Mode.CAUGHT_UP && schedule instanceof Schedule.Cron && now.isAfter(time);
        return schedule.after(skips ? now : time, now);
    }
}
