package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.internal.work.LeaseWork;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.StringValueResolver;

/**
 * A {@code @Scheduled} method of one bean.
 *
 * @param bean the bean, with the advice of {@code @LeaderOnly}
 * @param schedules the number of its cron expressions and intervals
 * @param lease null if the method runs on every instance; not resolved before the method is scheduled
 * @param catchUp null if missed runs aren't caught up
 */
public record JobMethod(
        String beanName,
        Object bean,
        Method method,
        int schedules,
        @Nullable Supplier<LeaseWork> lease,
        @Nullable Duration catchUp,
        CallLimit limit) {
    String name() {
        return nameOf(beanName, method);
    }

    /** Returns {@code <bean name>.<method>}, which identifies a job in meters, logs and requests. */
    public static String nameOf(String beanName, Method method) {
        return nameOf(beanName) + "." + method.getName();
    }

    /** The bean's name as the application knows it, without the prefix of a scoped bean. */
    public static String nameOf(String beanName) {
        return ScopedProxyUtils.isScopedTarget(beanName) ? ScopedProxyUtils.getOriginalBeanName(beanName) : beanName;
    }

    /** Whether each schedule of a method has the cron expression {@code -}. */
    public static boolean isSwitchedOff(Method method, StringValueResolver values) {
        return annotationsOf(method).stream()
                .allMatch(each -> Scheduled.CRON_DISABLED.equals(values.resolveStringValue(each.cron())));
    }

    static Set<Scheduled> annotationsOf(Method method) {
        return AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class, Schedules.class);
    }

    /** The text of the method's task. Spring shows nothing else of a task. */
    String taskName() {
        Method invoked;
        try {
            invoked = AopUtils.selectInvocableMethod(method, bean.getClass());
        } catch (IllegalStateException unreachableThroughProxy) {
            // Spring reports that itself if scheduling is enabled.
            invoked = method;
        }
        return invoked.getDeclaringClass().getName() + "." + method.getName();
    }
}
