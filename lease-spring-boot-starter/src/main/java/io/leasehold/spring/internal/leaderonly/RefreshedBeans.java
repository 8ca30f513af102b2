package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.job.JobMethod;
import io.leasehold.spring.internal.listener.ListenerNames;
import io.leasehold.spring.internal.listener.NamedListeners;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.AnnotatedElement;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.Lifecycle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Refuses the leader's work in a bean that Spring Cloud's refresh destroys. Thread-safe.
 *
 * <p>The check creates no bean, because a scoped bean may need the running application. If a {@code @Bean} method hides
 * the class, the bean is refused when it is created. Spring Cloud does that before the election, unless the bean is lazy.
 */
public final class RefreshedBeans implements SetupCheck {
    private static final String REBINDER =
            "org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder";
    private static final String REFRESHER = "org.springframework.cloud.context.refresh.ContextRefresher";
    private static final String PUB_SUB_CONTAINER = "io.leasehold.spring.pubsub.PubSubListenerContainer";

    private final ConfigurableListableBeanFactory beans;
    private final boolean hasRebinder;

    /** The classes of the beans that were created before the check. */
    private final Map<String, Class<?>> created = new ConcurrentHashMap<>();

    /** The names and ids that follow a lease. Null before the check. */
    private volatile @Nullable Set<String> selected;

    /** @param inChild whether the leases belong to a parent, which neither checks this context nor selects its listeners */
    RefreshedBeans(ConfigurableListableBeanFactory beans, boolean inChild) {
        this.beans = beans;
        this.selected = inChild ? Set.of() : null;
        this.hasRebinder = hasBean(beans, REBINDER) && hasBean(beans, REFRESHER);
    }

    private static boolean hasBean(ConfigurableListableBeanFactory beans, String type) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(type, loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), false, false).length > 0;
    }

    /** To be called for each new bean, before Spring schedules its methods or registers its listeners. */
    void add(@Nullable String name, Class<?> type) {
        // Some libraries initialize objects with null as their name.
        if (name == null || !beans.containsBeanDefinition(name) || !mayBeRefreshed(name)) {
            return;
        }
        Set<String> names = selected;
        if (names == null) {
            created.put(name, type);
        } else {
            requireNoWork(name, type, names);
        }
    }

    @Override
    public void check(SetupProblems problems) {
        NamedListeners listeners = beans.getBean(NamedListeners.class);
        Set<String> names = new HashSet<>(listeners.namedFor(""));
        names.addAll(listeners.following());
        selected = names;
        for (String name : beans.getBeanDefinitionNames()) {
            if (mayBeRefreshed(name)) {
                problems.collect(() -> requireNoWork(name, created.get(name), names));
            }
        }
    }

    private boolean mayBeRefreshed(String name) {
        return !beans.getBeanDefinition(name).isAbstract() && (hasRebinder || isScoped(name));
    }

    private boolean isScoped(String name) {
        return "refresh".equals(beans.getMergedBeanDefinition(name).getScope());
    }

    /** @param actual null if the bean doesn't exist yet */
    private void requireNoWork(String name, @Nullable Class<?> actual, Set<String> names) {
        try {
            Class<?> type = actual == null ? beans.getType(name, false) : actual;
            if (type != null && isScoped(name)) {
                requireNoScopedWork(name, type, names);
            } else if (type != null && isRebound(name, type) && hasJob(type)) {
                throw new LeaseConfigurationException(
                        "The bean '" + name + "' has a job of the leader and @ConfigurationProperties. Spring Cloud's"
                                + " refresh initializes such a bean again, which can repeat the job.",
                        remedy("@ConfigurationProperties"));
            }
        } catch (CannotLoadBeanClassException | IllegalStateException | LinkageError unloadable) {
            // A bean that needs a missing library can't be created either.
        }
    }

    private void requireNoScopedWork(String name, Class<?> type, Set<String> names) {
        String harm;
        if (LeaderStream.class.isAssignableFrom(type)) {
            harm = "is a stream, so a refresh would hang while it reads.";
        } else if (hasGuardedTask(type)) {
            harm = "has a job and @LeaderOnly, so a refresh could stop or repeat the job.";
        } else if (isSelected(name, type, names) || hasListener(type, names)) {
            harm = "has a listener of the leader, which could stop, or consume on a standby.";
        } else {
            return;
        }
        throw new LeaseConfigurationException(
                "The bean '" + JobMethod.nameOf(name) + "' is in the refresh scope and " + harm,
                remedy("@RefreshScope (or the entry in spring.cloud.refresh.extra-refreshable)"));
    }

    private static String remedy(String marker) {
        return "Move the settings and " + marker + " to a bean of their own, and inject that bean. Keep the names of"
                + " this bean and its methods, and its listeners' ids, because records, positions and pauses are stored"
                + " under them.";
    }

    /** Follows the rebinder, which skips the beans that a property names. */
    private boolean isRebound(String name, Class<?> type) {
        if (!AnnotatedElementUtils.hasAnnotation(type, ConfigurationProperties.class)
                && beans.findAnnotationOnBean(name, ConfigurationProperties.class, false) == null) {
            return false;
        }
        Set<String> never = StringUtils.commaDelimitedListToSet(
                beans.resolveEmbeddedValue("${spring.cloud.refresh.never-refreshable:}"));
        return !never.contains(name) && !never.contains(type.getName());
    }

    private static boolean hasJob(Class<?> type) {
        return LeaderOnlyMethod.allOf(type).stream()
                .anyMatch(method -> method.isScheduled() && method.annotation() != null);
    }

    /** In the scope, any scheduled method of a guarded bean counts, because a refresh can multiply the tasks of a proxy. */
    private static boolean hasGuardedTask(Class<?> type) {
        List<LeaderOnlyMethod> methods = LeaderOnlyMethod.allOf(type);
        return methods.stream().anyMatch(LeaderOnlyMethod::isScheduled)
                && methods.stream().anyMatch(LeaderOnlyMethod::isAdvised);
    }

    /** Whether the bean follows a lease as a whole. */
    private boolean isSelected(String name, Class<?> type, Set<String> names) {
        String known = JobMethod.nameOf(name);
        // A bean with settings can have the same name as a listener's id.
        boolean mayBeContainer = Lifecycle.class.isAssignableFrom(type) || type.isInterface() || type == Object.class;
        return (mayBeContainer
                        && (names.contains(known)
                                || Stream.of(beans.getAliases(known)).anyMatch(names::contains)))
                || type.getName().equals(PUB_SUB_CONTAINER)
                || AnnotatedElementUtils.hasAnnotation(type, LeaderOnly.class)
                || beans.findAnnotationOnBean(name, LeaderOnly.class, false) != null;
    }

    private boolean hasListener(Class<?> type, Set<String> names) {
        List<LeaderOnlyMethod> methods = LeaderOnlyMethod.allOf(type);
        return isNamed(type, names)
                || methods.stream().anyMatch(method -> isNamed(method.method(), names) || isAnnotatedListener(method));
    }

    private boolean isNamed(AnnotatedElement element, Set<String> names) {
        return ListenerAnnotations.on(element).stream()
                .anyMatch(listener -> names.contains(ListenerNames.EVERY)
                        || names.contains(String.valueOf(beans.resolveEmbeddedValue(listener.getString("id")))));
    }

    private static boolean isAnnotatedListener(LeaderOnlyMethod method) {
        return method.annotation() != null
                && (method.isListener()
                        || ListenerAnnotations.needsSource(method.type(), method.method())
                        || ListenerAnnotations.listensToRedisChannel(method.method())
                        || ListenerAnnotations.isCalledByListenerOf(method.type(), method.method()));
    }
}
