package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderStream;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Decides whether an annotated singleton that has bypassed the post-processor does harm. */
final class UnproxiedBeans {
    private static final String MOCKITO = "org.mockito.Mockito";

    private UnproxiedBeans() {}

    /** A stream follows its lease without a proxy. */
    static boolean needsProxy(Class<?> type) {
        return LeaderStream.class.isAssignableFrom(type)
                ? LeaderOnlyMethod.allOf(type).stream().anyMatch(method -> method.isAdvised() || method.isListener())
                : LeaderOnlyMethod.needsPostProcessing(type);
    }

    static void requireGuarded(String name, Object bean) {
        boolean isGuarded = Stream.iterate(bean, Objects::nonNull, AopProxyUtils::getSingletonTarget)
                .anyMatch(layer -> LeaderOnlyAdvice.isGuarded(layer) || isMock(layer));
        if (!isGuarded) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly has no effect on the bean '" + name + "', so its methods would run on every instance."
                            + " Spring can't proxy a bean that a BeanPostProcessor needs, or an object that was"
                            + " registered as an instance.",
                    "Inject the bean into the post-processor with @Lazy. If it declares the post-processor, make that"
                            + " @Bean method static. Declare a registered instance with @Bean instead.");
        }
    }

    /** Only Mockito knows its mocks, because they can have the class of the original. */
    private static boolean isMock(Object bean) {
        ClassLoader loader = bean.getClass().getClassLoader();
        if (!ClassUtils.isPresent(MOCKITO, loader)) {
            return false;
        }
        Method describe =
                ClassUtils.getMethod(ClassUtils.resolveClassName(MOCKITO, loader), "mockingDetails", Object.class);
        Object details = ReflectionUtils.invokeMethod(describe, null, bean);
        Method isMock = ClassUtils.getMethod(describe.getReturnType(), "isMock");
        return ReflectionUtils.invokeMethod(isMock, details) instanceof Boolean answer && answer;
    }
}
