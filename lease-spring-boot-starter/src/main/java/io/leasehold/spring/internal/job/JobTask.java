package io.leasehold.spring.internal.job;

import io.leasehold.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.scheduling.SchedulingAwareRunnable;

/** Runs Spring's task of a job, and attaches a {@link ScheduledRun} to the method call that it makes. Thread-safe. */
final class JobTask {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final Runnable task;

    @SuppressWarnings("ThreadLocalUsage") // Each job has its own, and removes the value after each run.
    private final ThreadLocal<@Nullable ScheduledRun> pending = new ThreadLocal<>();

    private final AtomicBoolean warned = new AtomicBoolean();

    JobTask(Runnable task, JobMethod job) {
        this.task = task;
        // First, because later advice can move the call to another thread.
        ((Advised) job.bean()).addAdvisor(0, new Calls(job.method().getName(), this::attach));
    }

    private @Nullable Object attach(MethodInvocation invocation) throws Throwable {
        ScheduledRun run = pending.get();
        pending.remove();
        if (run != null) {
            run.attachTo(invocation);
        }
        return invocation.proceed();
    }

    void run(ScheduledRun run) {
        pending.set(run);
        try {
            task.run();
            if (pending.get() != null && !warned.getAndSet(true)) {
                LOG.warn(
                        "A run of the job {} isn't recorded, because a second proxy around its bean has skipped the call"
                                + " or moved it to another thread. Add that advice to the bean's own proxy",
                        task);
            }
        } finally {
            pending.remove();
        }
    }

    /** A task for the scheduler, with the qualifier and the name of Spring's task. */
    Runnable forScheduler(Runnable action) {
        return new SchedulingAwareRunnable() {
            @Override
            public void run() {
                action.run();
            }

            @Override
            public @Nullable String getQualifier() {
                return task instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
            }

            @Override
            public String toString() {
                return task.toString();
            }
        };
    }

    private static final class Calls extends StaticMethodMatcherPointcutAdvisor {
        private static final long serialVersionUID = 1L;

        private final String name;

        Calls(String name, MethodInterceptor advice) {
            super(advice);
            this.name = name;
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return method.getName().equals(name) && method.getParameterCount() == 0;
        }
    }
}
