package io.leasehold.spring.internal.job;

import java.lang.reflect.Method;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.scheduling.SchedulingAwareRunnable;

/** Runs Spring's task of a job, and attaches a {@link ScheduledRun} to the method call that it makes. Thread-safe. */
final class JobTask {
    private record Call(JobMethod job, ScheduledRun run) {}

    private static final ThreadLocal<@Nullable Call> PENDING = new ThreadLocal<>();
    private static final Advisor ADVISOR = new ScheduledCalls();

    private final Runnable task;
    private final JobMethod job;

    JobTask(Runnable task, JobMethod job) {
        this.task = task;
        this.job = job;
        advise(job);
    }

    /**
     * Adds the advice that attaches the runs. It comes first, because later advice can move the call to another thread. A proxy
     * isn't safe to change while it is called, so this happens once for each bean, before its first task is scheduled.
     */
    static void advise(JobMethod job) {
        if (job.bean() instanceof Advised proxy && proxy.indexOf(ADVISOR) < 0) {
            proxy.addAdvisor(0, ADVISOR);
        }
    }

    private static @Nullable Object attach(MethodInvocation invocation) throws Throwable {
        Call call = PENDING.get();
        if (call != null
                && invocation instanceof ProxyMethodInvocation proxied
                && proxied.getProxy() == call.job.bean()
                && proxied.getMethod().getName().equals(call.job.method().getName())) {
            PENDING.remove();
            call.run.attachTo(proxied);
        }
        return invocation.proceed();
    }

    void run(ScheduledRun run) {
        PENDING.set(new Call(job, run));
        try {
            task.run();
            if (PENDING.get() != null) {
                run.warnOfLostCall();
            }
        } finally {
            PENDING.remove();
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

    private static final class ScheduledCalls extends StaticMethodMatcherPointcutAdvisor {
        private static final long serialVersionUID = 1L;

        ScheduledCalls() {
            super((MethodInterceptor) JobTask::attach);
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return method.getParameterCount() == 0;
        }
    }
}
