package io.leasehold.spring.internal.job;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.TaskSchedulerRouter;
import org.springframework.scheduling.support.NoOpTaskScheduler;

/** Finds out how each long job of an application context gets its {@link OwnThread}. Thread-safe. */
public final class JobThreads {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final BeanFactory beans;

    /** By the job's name, so that a bean that is created again adds no thread. */
    private final Map<String, Router> routers = new ConcurrentHashMap<>();

    public JobThreads(BeanFactory beans) {
        this.beans = beans;
        // This comes before the application's beans, so it is destroyed after them, as Spring's own router is.
        if (beans instanceof DefaultSingletonBeanRegistry registry) {
            registry.registerDisposableBean(
                    JobThreads.class.getName(), () -> routers.values().forEach(Router::destroy));
        }
    }

    /** @param scheduler the one that Spring has given the job's task to */
    OwnThread of(String name, JobDefinition job, TaskScheduler scheduler) {
        if (!job.method().limit().isLongRunning()) {
            return new OwnThread(scheduler);
        }
        if (scheduler.getClass() != TaskSchedulerRouter.class) {
            return in(scheduler, name, job);
        }
        Router router = routers.computeIfAbsent(name, _ -> new Router(beans));
        TaskScheduler selected = router.select(job.task());
        return PrivateFields.read(router, "localExecutor") != null ? new OwnThread(selected) : in(selected, name, job);
    }

    private static OwnThread in(TaskScheduler scheduler, String name, JobDefinition job) {
        Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(scheduler), scheduler);
        boolean hasThreadPerTask = target instanceof SimpleAsyncTaskScheduler;
        boolean isThrottled = target instanceof SimpleAsyncTaskScheduler simple && simple.isThrottleActive();
        boolean usesPool = !hasThreadPerTask || isScheduledWithFixedDelay(job);
        if (target instanceof NoOpTaskScheduler || (!usesPool && !isThrottled)) {
            return new OwnThread(scheduler);
        }
        if (usesPool && executorOf(target) instanceof ScheduledThreadPoolExecutor pool) {
            return new OwnThread(scheduler, pool, !hasThreadPerTask);
        }
        LOG.warn(
                "The job {} is longRunning, but its scheduler, a {}, can't be given another thread. If other jobs share"
                        + " that scheduler, make it a ThreadPoolTaskScheduler, or give this job its own with"
                        + " @Scheduled(scheduler = ...)",
                name,
                target.getClass().getName());
        return new OwnThread(scheduler);
    }

    private static boolean isScheduledWithFixedDelay(JobDefinition job) {
        return job.schedule() instanceof Schedule.Interval interval
                && !interval.isFixedRate()
                && job.mode() != JobRecorder.Mode.CAUGHT_UP;
    }

    private static @Nullable Object executorOf(Object scheduler) {
        return switch (scheduler) {
            case ThreadPoolTaskScheduler pool -> pool.getScheduledExecutor();
            case SimpleAsyncTaskScheduler simple -> PrivateFields.read(simple, "fixedDelayExecutor");
            case ConcurrentTaskScheduler concurrent -> PrivateFields.read(concurrent, "scheduledExecutor");
            default -> null;
        };
    }

    /** Selects the same bean as Spring's router does. Without such a bean, each router starts a thread of its own. */
    private static final class Router extends TaskSchedulerRouter {
        Router(BeanFactory beans) {
            setBeanFactory(beans);
        }

        TaskScheduler select(Runnable task) {
            return determineTargetScheduler(task);
        }
    }
}
