package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.internal.work.CallLimit;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;

/**
 * Turns a test's call of a job into a {@link ScheduledRun}. Each run has a recorder of its own, so the job's record can't
 * skip it, and doesn't change. Thread-safe.
 */
public final class TestRuns {
    private static final ThreadLocal<@Nullable Instant> PENDING = new ThreadLocal<>();
    private static final Schedule ANY_SCHEDULE = new Schedule.Interval(Instant.MIN, Duration.ofDays(1), true);

    /** A test expects its run to happen, so even the first attempt waits for a running call. */
    private static final class TestPolicy implements RunPolicy {
        @Override
        public boolean mayRunIn(ScheduledRun run, Lease term) {
            return true;
        }

        @Override
        public boolean waitsForOtherRun(ScheduledRun run) {
            return true;
        }
    }

    private TestRuns() {}

    /** Gives the time to the next job that this thread calls. {@link #end()} must follow. */
    public static void begin(Instant time) {
        PENDING.set(time);
    }

    /** Returns whether the thread has called a job. */
    public static boolean end() {
        boolean called = PENDING.get() == null;
        PENDING.remove();
        return called;
    }

    static void attachTo(ProxyMethodInvocation invocation) {
        Instant time = PENDING.get();
        if (time != null && isScheduled(invocation)) {
            PENDING.remove();
            JobRecorder recorder = new JobRecorder(
                    new RecordEntry(invocation.getMethod().getName()),
                    ANY_SCHEDULE,
                    JobRecorder.Mode.IN_MEMORY,
                    Clock.systemUTC(),
                    new CallLimit(null));
            new ScheduledRun(recorder, null, time, new TestPolicy()).attachTo(invocation);
        }
    }

    private static boolean isScheduled(ProxyMethodInvocation invocation) {
        Method method =
                AopUtils.getMostSpecificMethod(invocation.getMethod(), AopUtils.getTargetClass(invocation.getProxy()));
        return !JobMethod.annotationsOf(method).isEmpty();
    }
}
