package io.leasehold.spring.internal.job;

import io.leasehold.spring.LeaderOnly;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.config.TaskExecutionOutcome;
import org.springframework.util.StringValueResolver;

/**
 * Knows the {@code @Scheduled} methods of an application context, and puts a {@link JobScheduler} in front of its scheduler once
 * one of them is {@code @LeaderOnly}. Thread-safe.
 */
public final class JobConfigurer implements SchedulingConfigurer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final boolean records;
    private final StringValueResolver values;
    private final BooleanSupplier closed;
    private final JobThreads threads;

    private final Map<String, List<MethodSchedules>> byTask = new HashMap<>();

    /** The schedules of each bean's latest instance. */
    private final Map<String, MethodSchedules> byName = new ConcurrentHashMap<>();

    /** The late beans by their creating thread and task. Several threads can create such beans at once. */
    private final Map<Thread, Map<String, MethodSchedules>> lateByThread = new WeakHashMap<>();

    private final Registrations registrations = new Registrations();
    private @Nullable ScheduledTaskRegistrar registrar;
    private boolean hasJobs;
    private boolean installed;

    /** @param closed whether the application context has closed; must not block */
    public JobConfigurer(boolean records, StringValueResolver values, BooleanSupplier closed, JobThreads threads) {
        this.records = records;
        this.values = values;
        this.closed = closed;
        this.threads = threads;
    }

    /** To be called just before Spring creates the method's tasks. */
    public void add(JobMethod method) {
        MethodSchedules schedules = new MethodSchedules(method, values);
        if (register(schedules)) {
            resolve(schedules, false);
        }
    }

    /** Returns whether scheduling has started. */
    private synchronized boolean register(MethodSchedules schedules) {
        JobMethod method = schedules.method();
        List<MethodSchedules> known = byTask.computeIfAbsent(method.taskName(), task -> new ArrayList<>());
        if (registrar != null) {
            // Tasks are now scheduled at once, on the thread that creates their bean.
            known.clear();
            lateByThread
                    .computeIfAbsent(Thread.currentThread(), thread -> new HashMap<>())
                    .put(method.taskName(), schedules);
        }
        known.add(schedules);
        byName.put(method.name(), schedules);
        if (method.lease() != null) {
            hasJobs = true;
            registrations.expect(schedules);
        }
        install();
        return registrar != null;
    }

    /** Holds no lock, because an expression can create beans. */
    private void resolve(MethodSchedules schedules, boolean cronFirst) {
        JobMethod method = schedules.method();
        BooleanSupplier cancelled = () -> closed.getAsBoolean() || !schedules.equals(byName.get(method.name()));
        for (int number : schedules.resolve(cronFirst)) {
            if (method.lease() != null) {
                DisabledJob unused = method.lease()
                        .get()
                        .jobs()
                        .add(method.name(), number, name -> new DisabledJob(schedules, name, cancelled));
                registrations.added(schedules);
            }
        }
    }

    /** Changes the proxies before the application uses them. */
    public synchronized void adviseAll() {
        byTask.values().stream()
                .flatMap(List::stream)
                .map(MethodSchedules::method)
                .filter(method -> method.lease() != null)
                .forEach(JobTask::advise);
    }

    @Override
    public void configureTasks(ScheduledTaskRegistrar configured) {
        List<MethodSchedules> existing;
        synchronized (this) {
            registrar = configured;
            install();
            existing = byTask.values().stream().flatMap(List::stream).toList();
        }
        existing.forEach(schedules -> resolve(schedules, true));
    }

    private synchronized void install() {
        TaskScheduler scheduler = registrar == null ? null : registrar.getScheduler();
        if (registrar != null && scheduler != null && hasJobs && !installed) {
            registrar.setTaskScheduler(new JobScheduler(
                    scheduler, threads, this::methodOf, this::runningBeside, registrations::added, records));
            installed = true;
        }
    }

    /** The names of the running tasks that have the same scheduler as this one, except for long jobs. */
    private synchronized List<String> runningBeside(Runnable waiting) {
        return Stream.ofNullable(registrar)
                .flatMap(known -> Stream.of(
                        known.getCronTaskList(),
                        known.getFixedRateTaskList(),
                        known.getFixedDelayTaskList(),
                        known.getTriggerTaskList()))
                .<Task>flatMap(List::stream)
                .filter(task -> task.getLastExecutionOutcome().status() == TaskExecutionOutcome.Status.STARTED)
                .filter(task -> schedulerOf(task.getRunnable()).equals(schedulerOf(waiting)))
                .filter(task -> !isLong(task.toString()))
                .map(task -> nameOf(task.toString()))
                .distinct()
                .sorted()
                .toList();
    }

    private static String schedulerOf(Runnable task) {
        return task instanceof SchedulingAwareRunnable aware ? Objects.toString(aware.getQualifier(), "") : "";
    }

    private boolean isLong(String task) {
        return byTask.getOrDefault(task, List.of()).stream()
                .anyMatch(known -> known.method().limit().isLongRunning());
    }

    private String nameOf(String task) {
        List<MethodSchedules> known = byTask.getOrDefault(task, List.of());
        return known.size() == 1 ? known.get(0).method().name() : task;
    }

    /** Several beans can share a method. Spring schedules them in the order in which they were created. */
    private synchronized @Nullable MethodSchedules methodOf(Runnable task, Object schedule) {
        MethodSchedules late =
                lateByThread.getOrDefault(Thread.currentThread(), Map.of()).get(task.toString());
        MethodSchedules found = null;
        for (MethodSchedules known : late != null ? List.of(late) : byTask.getOrDefault(task.toString(), List.of())) {
            found = known;
            if (known.claim(schedule)) {
                break;
            }
        }
        return found == null || found.method().lease() == null ? null : found;
    }

    /** The names of the jobs that have a schedule which isn't switched off. */
    public List<String> activeJobs() {
        return byName.values().stream()
                .map(MethodSchedules::method)
                .filter(job -> job.lease() != null && !JobMethod.isSwitchedOff(job.method(), values))
                .map(JobMethod::name)
                .sorted()
                .toList();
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
                .filter(known -> known.method().lease() != null && !known.hasTasks())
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
