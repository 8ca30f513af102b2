package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.Admission;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;

/**
 * A {@code @Scheduled} method of one bean.
 *
 * @param bean the bean, with the advice of {@code @LeaderOnly}
 * @param lease null if the method runs on every instance; not resolved before the method is scheduled
 * @param catchUp null if missed runs aren't caught up
 */
public record JobMethod(
        String beanName,
        Object bean,
        Method method,
        @Nullable Supplier<Admission> lease,
        @Nullable Duration catchUp) {
    String name() {
        return (ScopedProxyUtils.isScopedTarget(beanName) ? ScopedProxyUtils.getOriginalBeanName(beanName) : beanName)
                + "." + method.getName();
    }

    /** The text of the method's task. Spring shows nothing else of a task. */
    String taskName() {
        return AopUtils.selectInvocableMethod(method, bean.getClass())
                        .getDeclaringClass()
                        .getName() + "." + method.getName();
    }
}
