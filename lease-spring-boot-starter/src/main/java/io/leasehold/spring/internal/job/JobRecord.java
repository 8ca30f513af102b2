package io.leasehold.spring.internal.job;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one leader tells the next about a job. The protocol page has the stored format.
 *
 * @param schedule see {@link Schedule#id()}
 * @param updated the writer's clock
 * @param next the first scheduled time after the last completed run
 * @param completed the latest scheduled time that must not run again
 * @param last the scheduled time of the last run
 * @param failed whether that run has thrown an exception or rolled back
 */
record JobRecord(
        String schedule,
        Instant updated,
        Instant next,
        @Nullable Instant completed,
        @Nullable Instant last,
        boolean failed) {

    /** Ignores unknown fields, so that a later release can add some. Returns null for a damaged record. */
    static @Nullable JobRecord parse(String text) {
        Map<String, String> fields = new HashMap<>();
        for (String field : text.split(";", -1)) {
            int equals = field.indexOf('=');
            fields.put(field.substring(0, Math.max(equals, 0)), field.substring(equals + 1));
        }
        try {
            return new JobRecord(
                    fields.getOrDefault("schedule", ""),
                    Instant.parse(fields.getOrDefault("updated", "")),
                    Instant.parse(fields.getOrDefault("next", "")),
                    optional(fields.get("completed")),
                    optional(fields.get("last")),
                    Objects.equals(fields.get("failed"), "true"));
        } catch (DateTimeException e) {
            return null;
        }
    }

    private static @Nullable Instant optional(@Nullable String time) {
        return time == null ? null : Instant.parse(time);
    }

    String format() {
        return "schedule=" + schedule + ";updated=" + updated + ";next=" + next
                + (completed == null ? "" : ";completed=" + completed)
                + (last == null ? "" : ";last=" + last + ";failed=" + failed);
    }

    boolean hasCompleted(Instant time) {
        return completed != null && !time.isAfter(completed);
    }

    boolean isAheadOf(JobRecord other) {
        return completed != null && !other.hasCompleted(completed);
    }

    JobRecord withSchedule(String changed, Instant first, Instant now) {
        return new JobRecord(changed, now, first, completed, last, failed);
    }

    JobRecord withCompletion(Instant time, Instant following, boolean threw, Instant now) {
        return new JobRecord(schedule, now, following, time, time, threw);
    }

    JobRecord withFailure(Instant time, Instant now) {
        return new JobRecord(schedule, now, next, completed, time, true);
    }
}
