package io.leasehold.spring.internal.job;

import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Cancels the tasks that Spring has left to a replaced bean. Unlike Spring's own cancellation, this doesn't cut off a
 * job's run in progress, which may still commit after a checked exception. Thread-safe.
 */
public final class LeftoverTasks {
    private static final ThreadLocal<@Nullable Object> BEAN = new ThreadLocal<>();

    private LeftoverTasks() {}

    public static void cancel(ScheduledAnnotationBeanPostProcessor scheduling, Object bean, String name) {
        BEAN.set(bean);
        try {
            scheduling.postProcessBeforeDestruction(bean, name);
        } finally {
            BEAN.remove();
        }
    }

    static boolean areBeingCancelled() {
        return BEAN.get() != null;
    }
}
