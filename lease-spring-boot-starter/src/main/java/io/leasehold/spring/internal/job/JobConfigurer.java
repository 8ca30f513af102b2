package io.leasehold.spring.internal.job;

import io.leasehold.spring.LeaderOnly;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/**
 * Knows the {@code @Scheduled} methods of an application context, and puts a {@link JobScheduler} in front of its scheduler once
 * one of them is {@code @LeaderOnly}. Thread-safe.
 */
public final class JobConfigurer implements SchedulingConfigurer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    /** @param scheduled the schedules that the method has a task for */
    private record Known(JobMethod method, Set<Object> scheduled) {}

    private final boolean records;
    private final Map<String, List<Known>> byTask = new HashMap<>();
    private @Nullable ScheduledTaskRegistrar registrar;
    private boolean hasJobs;
    private boolean installed;

    public JobConfigurer(boolean records) {
        this.records = records;
    }

    /** To be called just before Spring creates the method's tasks. */
    public synchronized void add(JobMethod method) {
        List<Known> known = byTask.computeIfAbsent(method.taskName(), task -> new ArrayList<>());
        if (registrar != null) {
            // Tasks are now scheduled at once, so all earlier beans have theirs.
            known.clear();
        }
        known.add(new Known(method, new HashSet<>()));
        hasJobs |= method.lease() != null;
        install();
    }

    /** Changes the proxies before the application uses them. */
    public synchronized void adviseAll() {
        byTask.values().stream()
                .flatMap(List::stream)
                .map(Known::method)
                .filter(method -> method.lease() != null)
                .forEach(JobTask::advise);
    }

    @Override
    public synchronized void configureTasks(ScheduledTaskRegistrar configured) {
        registrar = configured;
        install();
    }

    private void install() {
        TaskScheduler scheduler = registrar == null ? null : registrar.getScheduler();
        if (registrar != null && scheduler != null && hasJobs && !installed) {
            registrar.setTaskScheduler(new JobScheduler(scheduler, this::methodOf, records));
            installed = true;
        }
    }

    /** Several beans can share a method. Spring schedules them in the order in which they were created. */
    private synchronized @Nullable JobMethod methodOf(Runnable task, Object schedule) {
        List<Known> candidates = byTask.getOrDefault(task.toString(), List.of());
        JobMethod found = null;
        for (Known known : candidates) {
            found = known.method();
            if (known.scheduled().size() < found.schedules()
                    && known.scheduled().add(schedule)) {
                break;
            }
        }
        return found == null || found.lease() == null ? null : found;
    }

    /** Warns of jobs whose tasks have bypassed the scheduler. To be called when the application has started. */
    public synchronized void warnOfMissingJobs() {
        if (registrar == null) {
            return;
        }
        Set<String> tasks = new HashSet<>();
        List.of(registrar.getCronTaskList(), registrar.getFixedRateTaskList(), registrar.getFixedDelayTaskList())
                .forEach(list -> list.forEach(task -> tasks.add(task.toString())));
        List<String> missing = tasks.stream()
                .flatMap(task -> byTask.getOrDefault(task, List.of()).stream())
                .filter(known ->
                        known.method().lease() != null && known.scheduled().isEmpty())
                .map(known -> known.method().name())
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            LOG.warn(
                    "The runs of the jobs {} aren't recorded or caught up, because other code has replaced their"
                            + " scheduler or their tasks. Set the scheduler in a SchedulingConfigurer bean",
                    missing);
        }
    }
}
