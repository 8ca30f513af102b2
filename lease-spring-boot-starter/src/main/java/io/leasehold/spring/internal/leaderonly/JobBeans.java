package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.LeftoverTasks;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Decides which objects are the same bean, and so have the same jobs. A singleton or a refresh-scoped bean is
 * identified by its name, and each new instance replaces the last. In any other scope, instances can work side by side.
 * Thread-safe.
 */
public final class JobBeans {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);
    private static final String REFRESH_SCOPE = "refresh";
    private static final String REBINDER =
            "org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder";

    /** @param replaced the earlier instances whose tasks may still be scheduled */
    private record Instances(Class<?> type, Object current, List<Object> replaced) {
        Instances followedBy(Instances next) {
            return new Instances(
                    next.type,
                    next.current,
                    Stream.concat(replaced.stream(), Stream.of(current))
                            .filter(earlier -> earlier != next.current)
                            .toList());
        }
    }

    private final ConfigurableListableBeanFactory beans;
    private final Map<String, Instances> byName = new ConcurrentHashMap<>();

    JobBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /**
     * Returns the name of the bean that an object is created for. To rebind proxied {@link ConfigurationProperties},
     * Spring Cloud 5 creates a copy without a definition, which Spring names after its class.
     */
    public String nameOf(String given, Class<?> type) {
        List<String> originals = originalsOf(given, type);
        return originals.size() == 1 ? originals.get(0) : given;
    }

    private List<String> originalsOf(String given, Class<?> type) {
        if (!type.getName().equals(given) || beans.containsBeanDefinition(given)) {
            return List.of();
        }
        return byName.entrySet().stream()
                .filter(bean -> bean.getValue().type.equals(type))
                .map(Map.Entry::getKey)
                .filter(beans::containsSingleton)
                .filter(name ->
                        beans.findAnnotationOnBean(name, ConfigurationProperties.class) != null && isRebinding())
                .sorted()
                .toList();
    }

    /** Registers an instance with its advice, and returns whether its name identifies its jobs. */
    boolean add(String name, Object bean, Class<?> type, boolean isScheduled) {
        if (!(isScheduled && LeaderOnlyAdvice.isGuarded(bean)) && !isKnown(name)) {
            return false;
        }
        if (!hasOneInstance(name) || isExtraInstance(name, bean)) {
            warnOfUnknownCopy(originalsOf(name, type));
            return false;
        }
        byName.merge(name, new Instances(type, bean, List.of()), Instances::followedBy);
        return true;
    }

    /** Some libraries initialize objects with null as their name. */
    private boolean isKnown(String name) {
        return name != null && byName.containsKey(name);
    }

    private boolean hasOneInstance(String name) {
        if (!beans.containsBeanDefinition(name) || beans.isFactoryBean(name)) {
            return false;
        }
        BeanDefinition definition = beans.getMergedBeanDefinition(name);
        return definition.isSingleton() || REFRESH_SCOPE.equals(definition.getScope());
    }

    /** An application can initialize further objects under the name of a singleton that stays in use. */
    private boolean isExtraInstance(String name, Object bean) {
        Object singleton = beans.containsSingleton(name) ? beans.getSingleton(name) : null;
        return singleton != null && targetOf(singleton) != targetOf(bean) && !isRebinding();
    }

    private static Object targetOf(Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        return target == null ? bean : targetOf(target);
    }

    /** Nothing else distinguishes Spring Cloud's copy from one that the application creates. */
    private static boolean isRebinding() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(REBINDER)));
    }

    private static void warnOfUnknownCopy(List<String> originals) {
        if (!originals.isEmpty()) {
            LOG.warn(
                    "One of the beans {} was copied without its name in a refresh. The copy's jobs count as new, so they"
                            + " ignore pauses and can repeat work. Move @ConfigurationProperties to separate beans",
                    originals);
        }
    }

    /**
     * Cancels the remaining tasks of the replaced instances. Spring 6.2 and 7.0.1 don't find the tasks of a proxy when
     * they destroy its target. To be called once the new instance has its tasks.
     */
    public void cancelReplaced(String given, Class<?> type) {
        String name = nameOf(given, type);
        Instances known = isKnown(name) ? byName.get(name) : null;
        if (known != null
                && !known.replaced.isEmpty()
                && byName.replace(name, known, new Instances(known.type, known.current, List.of()))) {
            for (var scheduling : beans.getBeansOfType(ScheduledAnnotationBeanPostProcessor.class, false, false)
                    .values()) {
                known.replaced.forEach(earlier -> LeftoverTasks.cancel(scheduling, earlier, name));
            }
        }
    }
}
