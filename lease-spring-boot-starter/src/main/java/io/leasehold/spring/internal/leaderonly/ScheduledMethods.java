package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobConfigurer;
import io.leasehold.spring.internal.job.JobMethod;
import io.leasehold.spring.internal.job.JobThreads;
import io.leasehold.spring.internal.runtime.Candidacy;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.internal.work.LeaseWork;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.NoOpTaskScheduler;

/** Checks the attributes of {@link LeaderOnly}, and passes the {@code @Scheduled} methods to the {@link JobConfigurer}. Thread-safe. */
final class ScheduledMethods {
    private static final String CONFIGURER = "leasehold.jobs";

    private static final Duration LONGEST = Duration.ofDays(366);

    private final ConfigurableListableBeanFactory beans;
    private final EmbeddedValueResolver values;
    private final LeaseResolver leases;
    private final SetupProblems problems;
    private final JobConfigurer configurer;
    private final Map<Class<?>, List<LeaderOnlyMethod>> byType = new ConcurrentHashMap<>();
    private final Map<LeaderOnlyMethod, Duration> catchUps = new ConcurrentHashMap<>();
    private final Map<LeaderOnlyMethod, CallLimit> limits = new ConcurrentHashMap<>();

    ScheduledMethods(
            ConfigurableListableBeanFactory beans, LeaseResolver leases, boolean records, SetupProblems problems) {
        this.beans = beans;
        this.problems = problems;
        this.values = new EmbeddedValueResolver(beans);
        this.leases = leases;
        // A registered singleton comes after the application's configurers, which may set the scheduler.
        if (!beans.containsSingleton(CONFIGURER)) {
            beans.registerSingleton(
                    CONFIGURER,
                    new JobConfigurer(
                            records, values, () -> !beans.containsSingleton(CONFIGURER), new JobThreads(beans)));
        }
        this.configurer = (JobConfigurer) Objects.requireNonNull(beans.getSingleton(CONFIGURER));
    }

    /** Called once for each class. */
    void scan(Class<?> type, List<LeaderOnlyMethod> methods) {
        List<LeaderOnlyMethod> scheduled =
                methods.stream().filter(method -> method.schedules() > 0).toList();
        for (LeaderOnlyMethod method : methods) {
            LeaderOnly annotation = scheduled.contains(method)
                    ? method.annotation()
                    : AnnotatedElementUtils.findMergedAnnotation(method.method(), LeaderOnly.class);
            problems.collect(() -> {
                Duration catchUp =
                        parse(annotation, method.toString(), method.isScheduled() ? null : "it needs @Scheduled");
                if (catchUp != null) {
                    catchUps.put(method, catchUp);
                }
            });
            problems.collect(() -> addLimit(method, annotation));
        }
        LeaderOnly ofType = AnnotatedElementUtils.findMergedAnnotation(type, LeaderOnly.class);
        problems.collect(() -> parse(
                ofType,
                type.getName(),
                scheduled.isEmpty()
                        ? "on a class, it needs @Scheduled with a cron expression, a fixed rate or a fixed delay"
                        : null));
        if (ofType != null && !ofType.stuckAfter().isEmpty()) {
            problems.collect(() -> parseLimit(ofType.stuckAfter(), type.getName(), !scheduled.isEmpty()));
        }
        List<LeaderOnlyMethod> withOneTime =
                methods.stream().filter(LeaderOnlyMethod::isScheduled).toList();
        if (ofType != null && ofType.longRunning() && withOneTime.isEmpty()) {
            problems.add(notAJob(type.getName()));
        }
        if (!withOneTime.isEmpty()) {
            byType.put(type, withOneTime);
        }
    }

    /** @param obstacle why {@code catchUp} has no effect there; null if it has one */
    private @Nullable Duration parse(@Nullable LeaderOnly annotation, String where, @Nullable String obstacle) {
        if (annotation == null || annotation.catchUp().isEmpty()) {
            return null;
        }
        String problem = "@LeaderOnly(catchUp = \"" + annotation.catchUp() + "\") on " + where;
        if (obstacle != null) {
            throw new LeaseConfigurationException(problem + " has no effect: " + obstacle + ".", "Remove catchUp.");
        }
        return parseDuration(annotation.catchUp(), problem, "how late a run may be");
    }

    private void addLimit(LeaderOnlyMethod method, @Nullable LeaderOnly annotation) {
        boolean isJob = method.isScheduled() && method.isAdvised();
        LeaderOnly applied = isJob ? method.annotation() : annotation;
        boolean isLong = applied != null && applied.longRunning();
        if (isLong && !isJob) {
            throw notAJob(method.toString());
        }
        Duration declared = annotation == null || annotation.stuckAfter().isEmpty()
                ? null
                : parseLimit(annotation.stuckAfter(), method.toString(), method.isAdvised());
        if (isLong || declared != null) {
            limits.put(method, new CallLimit(declared, isLong));
        }
    }

    private static LeaseConfigurationException notAJob(String where) {
        return new LeaseConfigurationException(
                "@LeaderOnly(longRunning = true) on " + where
                        + " has no effect: it applies only to @Scheduled methods.",
                "Remove longRunning. If a job calls this code, set it on that job.");
    }

    private Duration parseLimit(String value, String where, boolean applies) {
        String problem = "@LeaderOnly(stuckAfter = \"" + value + "\") on " + where;
        if (!applies) {
            throw new LeaseConfigurationException(
                    problem + " has no effect: it doesn't apply to listeners, streams and other containers.",
                    "Remove stuckAfter, and set the property lease.stuck-after.");
        }
        return parseDuration(value, problem, "how long a call may take");
    }

    CallLimit limitOf(LeaderOnlyMethod method) {
        return limits.computeIfAbsent(method, absent -> new CallLimit(null));
    }

    private Duration parseDuration(String value, String problem, String meaning) {
        String text = String.valueOf(values.resolveStringValue(value)).strip();
        Duration time = toDuration(text);
        if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(LONGEST) > 0) {
            throw new LeaseConfigurationException(
                    problem + " is invalid: '" + text + "' isn't a duration from 1s to 366d.",
                    "Write " + meaning + ", with its unit, such as 30m, 6h or PT6H.");
        }
        return time;
    }

    /** Zero for a text that isn't a duration with a unit. */
    private static Duration toDuration(String text) {
        try {
            return text.matches("[+-]?[0-9]+") ? Duration.ZERO : DurationStyle.detectAndParse(text);
        } catch (IllegalArgumentException e) {
            return Duration.ZERO;
        }
    }

    /** @param bean with its advice */
    void add(String name, Object bean, Class<?> type) {
        for (LeaderOnlyMethod method : byType.getOrDefault(type, List.of())) {
            configurer.add(new JobMethod(
                    name,
                    bean,
                    method.method(),
                    method.schedules(),
                    method.isAdvised() ? () -> leaseOf(method) : null,
                    catchUps.get(method),
                    limitOf(method)));
        }
    }

    /** To be called once all singletons exist and have all their advice. */
    void prepare() {
        catchUps.keySet().forEach(method -> problems.collect(() -> leaseOf(method)));
        problems.collect(configurer::adviseAll);
    }

    /** An instance that leads without a scheduler keeps the jobs from running anywhere. A no-op scheduler declares that intent. */
    void requireScheduling() {
        if (hasBean(ScheduledAnnotationBeanPostProcessor.class)
                || hasBean(NoOpTaskScheduler.class)
                || !mayLeadInProduction()) {
            return;
        }
        List<String> jobs = configurer.activeJobs();
        if (!jobs.isEmpty()) {
            throw new LeaseConfigurationException(
                    "Nothing schedules the jobs " + jobs + ", so no instance would run them while this one leads.",
                    "Add @EnableScheduling. If only other instances should lead, set lease.candidate=false, which also"
                            + " stops the leader's listeners here. Only if no instance of the lease should run any job,"
                            + " declare a NoOpTaskScheduler with @Bean(autowireCandidate = false) instead. Don't name it"
                            + " taskScheduler, or pollers would use it. To switch one job off, set its cron expression to '-'.");
        }
    }

    private boolean mayLeadInProduction() {
        return TestDetection.isProduction(beans)
                && Candidacy.isCandidate(
                        beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class));
    }

    boolean hasCatchUp() {
        return !catchUps.isEmpty();
    }

    /** Whether the method is a job with {@code catchUp} that isn't switched off. */
    boolean catchesUp(LeaderOnlyMethod method) {
        return catchUps.containsKey(method) && !JobMethod.isSwitchedOff(method.method(), values);
    }

    private boolean hasBean(Class<?> type) {
        return beans.getBeanNamesForType(type, false, false).length > 0;
    }

    private LeaseWork leaseOf(LeaderOnlyMethod method) {
        LeaseWork lease = leases.resolve(method);
        if (catchUps.containsKey(method) && !lease.keepsState()) {
            throw new LeaseConfigurationException(
                    "The catchUp of @LeaderOnly on " + method + " keeps the job's record in the state, and the lease '"
                            + lease.name() + "' has none.",
                    "Set lease.state.store to a store, or remove catchUp.");
        }
        return lease;
    }
}
