package io.leasehold.spring.internal.job;

import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * The schedules of one method of one bean. They are numbered in the order in which Spring schedules them. A schedule that is switched
 * off keeps its number, so that the others keep their names. Thread-safe.
 */
final class MethodSchedules {
    private static final List<Instant> SEASONS =
            List.of(Instant.parse("2030-01-01T00:00:00Z"), Instant.parse("2030-07-01T00:00:00Z"));

    private final JobMethod method;
    private final StringValueResolver values;
    private final Set<Object> scheduled = new HashSet<>();
    private final FormerNames formerNames;
    private final Set<Scheduled> annotations;
    private int disabled;
    private int oneTime;

    MethodSchedules(JobMethod method, StringValueResolver values) {
        this.values = values;
        this.method = method;
        this.annotations = JobMethod.annotationsOf(method.method());
        this.formerNames = new FormerNames(method.name());
    }

    JobMethod method() {
        return method;
    }

    /**
     * Reads the annotations, and returns the numbers of the schedules that are switched off. Spring makes no task for them.
     *
     * @param cronFirst true for the beans that exist when scheduling starts; later ones follow the order of the annotations
     */
    List<Integer> resolve(boolean cronFirst) {
        List<Integer> numbers = new ArrayList<>();
        int number = 0;
        for (Scheduled each : annotations) {
            String cron = values.resolveStringValue(each.cron());
            number += StringUtils.hasLength(cron) || (!cronFirst && isInterval(each)) ? 1 : 0;
            if (Scheduled.CRON_DISABLED.equals(cron)) {
                numbers.add(number);
            }
        }
        synchronized (this) {
            disabled = numbers.size();
        }
        return numbers;
    }

    /** A daily time is also due once on the days when the clocks change. */
    Schedule cron(CronTrigger trigger, ZoneId ofScheduler) {
        return new Schedule.Cron(
                trigger,
                ofScheduler,
                zoneOf(trigger, ofScheduler)
                        .map(zone -> WallClockTimes.of(trigger.getExpression(), zone, method.catchUp() != null))
                        .orElse(null));
    }

    /** A trigger doesn't expose its zone, so this finds the annotation's zone that gives its times in winter and in summer. */
    private Optional<ZoneId> zoneOf(CronTrigger trigger, ZoneId ofScheduler) {
        Schedule actual = new Schedule.Cron(trigger, ofScheduler);
        return annotations.stream()
                .filter(each -> hasExpression(each, trigger.getExpression()))
                .map(each -> Objects.toString(values.resolveStringValue(each.zone()), ""))
                .map(zone -> zone.isBlank()
                        ? ofScheduler
                        : StringUtils.parseTimeZoneString(zone).toZoneId())
                .filter(zone -> {
                    Schedule candidate = new Schedule.Cron(new CronTrigger(trigger.getExpression(), zone), zone);
                    return SEASONS.stream().allMatch(time -> actual.first(time).equals(candidate.first(time)));
                })
                .findFirst();
    }

    private boolean hasExpression(Scheduled annotation, String parsed) {
        String cron = Objects.toString(values.resolveStringValue(annotation.cron()), "");
        return CronExpression.isValidExpression(cron)
                && CronExpression.parse(cron).toString().equals(parsed);
    }

    private static boolean isInterval(Scheduled each) {
        return each.fixedRate() >= 0
                || each.fixedDelay() >= 0
                || !(each.fixedRateString() + each.fixedDelayString()).isEmpty();
    }

    /** Returns false if the task must be that of another bean. */
    synchronized boolean claim(Object schedule) {
        if (schedule instanceof Schedule.Once) {
            return scheduled.size() + disabled + oneTime++ < annotations.size();
        }
        return scheduled.size() + disabled < method.schedules() && scheduled.add(schedule);
    }

    /** Whether each cron expression and interval has its task, or is switched off. */
    synchronized boolean isComplete() {
        return scheduled.size() + disabled >= method.schedules();
    }

    synchronized boolean hasTasks() {
        return !scheduled.isEmpty();
    }

    /** The entry of the schedule that was claimed last. */
    synchronized RecordEntry entry(String name) {
        return disabled == 0 ? new RecordEntry(name) : formerNames.entry(name, scheduled.size());
    }

    FormerNames formerNames() {
        return formerNames;
    }
}
