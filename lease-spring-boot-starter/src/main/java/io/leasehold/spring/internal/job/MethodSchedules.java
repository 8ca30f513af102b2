package io.leasehold.spring.internal.job;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * The schedules of one method of one bean. They are numbered in the order in which Spring schedules them. A schedule that is switched
 * off keeps its number, so that the others keep their names. Thread-safe.
 */
final class MethodSchedules {
    /** Spring schedules the annotations of one kind in their order. The order of the kinds differs for a late bean. */
    private enum Kind {
        CRON,
        RATE,
        DELAY
    }

    private final JobMethod method;
    private final Map<Integer, JobSlot> slots;
    private final Map<Kind, Queue<JobSlot>> unscheduled = new EnumMap<>(Kind.class);
    private final Set<Object> scheduled = new HashSet<>();
    private final FormerNames formerNames;
    private int disabled;

    /** @param slots by the position of their annotation; shared with the instances that this one replaces */
    MethodSchedules(JobMethod method, Map<Integer, JobSlot> slots) {
        this.method = method;
        this.formerNames = new FormerNames(method.name());
        this.slots = slots;
    }

    JobMethod method() {
        return method;
    }

    /**
     * Reads the annotations, and returns the schedules that are switched off, by number. Spring makes no task for them.
     *
     * @param cronFirst true for the beans that exist when scheduling starts; later ones follow the order of the annotations
     */
    Map<Integer, JobSlot> resolve(StringValueResolver values, boolean cronFirst) {
        Map<Integer, JobSlot> numbers = new TreeMap<>();
        int position = 0;
        int number = 0;
        for (Scheduled each : AnnotatedElementUtils.getMergedRepeatableAnnotations(
                method.method(), Scheduled.class, Schedules.class)) {
            String cron = values.resolveStringValue(each.cron());
            number += StringUtils.hasLength(cron) || (!cronFirst && isInterval(each)) ? 1 : 0;
            JobSlot slot = slots.computeIfAbsent(position++, absent -> new JobSlot());
            if (Scheduled.CRON_DISABLED.equals(cron)) {
                numbers.put(number, slot);
            } else if (StringUtils.hasLength(cron)) {
                expect(Kind.CRON, slot);
            } else if (isInterval(each) && method.lease() != null) {
                boolean isRate = each.fixedRate() >= 0
                        || StringUtils.hasLength(values.resolveStringValue(each.fixedRateString()));
                expect(isRate ? Kind.RATE : Kind.DELAY, slot);
            }
        }
        synchronized (this) {
            disabled = numbers.size();
        }
        return numbers;
    }

    private synchronized void expect(Kind kind, JobSlot slot) {
        unscheduled.computeIfAbsent(kind, absent -> new ArrayDeque<>()).add(slot);
    }

    /** The slot of the annotation that a task belongs to. A further task of the same method is a job of its own. */
    synchronized JobSlot takeSlot(Schedule schedule) {
        Kind kind = Kind.CRON;
        if (schedule instanceof Schedule.Interval interval) {
            kind = interval.isFixedRate() ? Kind.RATE : Kind.DELAY;
        }
        Queue<JobSlot> expected = unscheduled.get(kind);
        return expected == null || expected.isEmpty() ? new JobSlot() : expected.remove();
    }

    private static boolean isInterval(Scheduled each) {
        return each.fixedRate() >= 0
                || each.fixedDelay() >= 0
                || !(each.fixedRateString() + each.fixedDelayString()).isEmpty();
    }

    /** Returns false if the task must be that of another bean. */
    synchronized boolean claim(Object schedule) {
        return scheduled.size() + disabled < method.schedules() && scheduled.add(schedule);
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
