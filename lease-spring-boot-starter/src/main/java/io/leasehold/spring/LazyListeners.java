package io.leasehold.spring;

import java.lang.reflect.AnnotatedElement;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;

/**
 * Creates the lazy beans whose listeners follow a lease. Spring starts the container of a listener that is created later at
 * once, before it can be held back.
 */
final class LazyListeners {
    private final ConfigurableListableBeanFactory beans;
    private final ObjectProvider<LeaderLifecycle> leases;

    LazyListeners(ConfigurableListableBeanFactory beans, ObjectProvider<LeaderLifecycle> leases) {
        this.beans = beans;
        this.leases = leases;
    }

    /** To be called while the singletons are created. */
    void create() {
        for (String name : beans.getBeanDefinitionNames()) {
            BeanDefinition definition = beans.getMergedBeanDefinition(name);
            if (definition.isLazyInit() && definition.isSingleton() && !definition.isAbstract() && follows(name)) {
                beans.getBean(name);
            }
        }
    }

    private boolean follows(String name) {
        try {
            Class<?> type = beans.getType(name, false);
            return type != null
                    && AnnotationUtils.isCandidateClass(type, LeaderOnly.class)
                    && (isNamed(type)
                            || LeaderOnlyMethod.allOf(type).stream()
                                    .anyMatch(method -> isNamed(method.method()) || isAnnotatedHandler(method)));
        } catch (CannotLoadBeanClassException | IllegalStateException | LinkageError unloadable) {
            // A bean that needs a missing library can't be created either.
            return false;
        }
    }

    private static boolean isAnnotatedHandler(LeaderOnlyMethod method) {
        return (method.annotation() != null || AnnotatedElementUtils.hasAnnotation(method.type(), LeaderOnly.class))
                && (method.isListener()
                        || ListenerAnnotations.mayHandleMessages(method.method())
                        || ListenerAnnotations.isCalledByListenerOf(method.type(), method.method()));
    }

    private boolean isNamed(AnnotatedElement element) {
        return ListenerAnnotations.on(element).stream()
                .anyMatch(listener -> leases.stream()
                        .flatMap(lease -> lease.named().stream())
                        .anyMatch(name ->
                                name.equals("*") || name.equals(beans.resolveEmbeddedValue(listener.getString("id")))));
    }
}
