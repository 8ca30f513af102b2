package io.leasehold.spring.internal.job;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
    private final JobMethod method;
    private final Set<Object> scheduled = new HashSet<>();
    private final FormerNames formerNames;
    private int disabled;

    MethodSchedules(JobMethod method) {
        this.method = method;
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
    List<Integer> resolve(StringValueResolver values, boolean cronFirst) {
        List<Integer> numbers = new ArrayList<>();
        int number = 0;
        for (Scheduled each : AnnotatedElementUtils.getMergedRepeatableAnnotations(
                method.method(), Scheduled.class, Schedules.class)) {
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
