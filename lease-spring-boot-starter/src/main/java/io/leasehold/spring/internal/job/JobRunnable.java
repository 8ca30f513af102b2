package io.leasehold.spring.internal.job;

import java.lang.reflect.Method;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;

/**
 * What the scheduler gets instead of Spring's task. It has that task's type, because the OpenTelemetry agent names a span after
 * {@link #getMethod()}. Thread-safe.
 */
final class JobRunnable extends ScheduledMethodRunnable {
    /** Gives its name to the spans of a standby. */
    public interface Standby {
        void skip();
    }

    private static final Method SKIP = ClassUtils.getMethod(Standby.class, "skip");

    private final Runnable task;
    private final BooleanSupplier skips;
    private final Runnable action;

    JobRunnable(JobMethod job, Runnable task, BooleanSupplier skips, Runnable action) {
        super(
                job.bean(),
                AopUtils.selectInvocableMethod(job.method(), job.bean().getClass()));
        this.task = task;
        this.skips = skips;
        this.action = action;
    }

    @Override
    public void run() {
        action.run();
    }

    /** The agent begins its span before each call, so a standby can't prevent it. It can only keep it apart from the job's. */
    @Override
    public Method getMethod() {
        return skips.getAsBoolean() ? SKIP : super.getMethod();
    }

    @Override
    public @Nullable String getQualifier() {
        return task instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
    }

    @Override
    public String toString() {
        return task.toString();
    }
}
