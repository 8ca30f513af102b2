package io.leasehold.spring.internal.job;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;

/**
 * The times of a cron expression with fixed hours and minutes. As in Unix cron, a time that the clocks skip is due when they
 * go forward, and one that they repeat is due only the first time. Immutable.
 */
record WallClockTimes(CronExpression expression, ZoneId zone) {
    /** A field that begins with a wildcard, or with one of its other spellings. */
    private static final Pattern WILDCARD = Pattern.compile("(\\*|0?0/|0?0-23|0?0-59).*");

    /**
     * Null if the expression describes an interval, which continues through a change of the clocks.
     *
     * @param withRanges whether a range of hours counts as fixed hours, and not as a window for an interval
     */
    static @Nullable WallClockTimes of(String cron, ZoneId zone, boolean withRanges) {
        CronExpression expression = CronExpression.parse(cron);
        // The text of a parsed expression has no macros.
        String[] fields = expression.toString().strip().split("\\s+", -1);
        return WILDCARD.matcher(fields[1]).matches()
                        || WILDCARD.matcher(fields[2]).matches()
                        || (!withRanges && (fields[2].contains("-") || fields[2].contains("/")))
                ? null
                : new WallClockTimes(expression, zone);
    }

    Instant first(Instant now) {
        LocalDateTime local = expression.next(LocalDateTime.ofInstant(now, zone));
        while (local != null && !instantOf(local).isAfter(now)) {
            local = expression.next(local);
        }
        return local == null ? Schedule.NEVER : instantOf(local);
    }

    private Instant instantOf(LocalDateTime local) {
        ZoneOffsetTransition change = zone.getRules().getTransition(local);
        return change != null && change.isGap()
                ? change.getInstant()
                : local.atZone(zone).toInstant();
    }
}
