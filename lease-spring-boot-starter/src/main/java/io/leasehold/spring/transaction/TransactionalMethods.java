package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.config.TransactionManagementConfigUtils;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The application's use of {@code @Transactional}. Creates no bean. */
final class TransactionalMethods {
    private static final Set<Integer> BEGINNING = Set.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NESTED);

    private record BeanMethod(String bean, Class<?> type, Method method) {
        boolean isLeaderOnly() {
            return AnnotatedElementUtils.hasAnnotation(method, LeaderOnly.class)
                    || AnnotatedElementUtils.hasAnnotation(type, LeaderOnly.class);
        }

        String describe() {
            return ClassUtils.getShortName(type) + "." + method.getName() + " of the bean '" + bean + "'";
        }
    }

    private final ConfigurableListableBeanFactory beans;
    private final TransactionAttributeSource annotations = new AnnotationTransactionAttributeSource(false);

    TransactionalMethods(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Whether an interceptor or an aspect acts on the annotation. */
    boolean areIntercepted() {
        return has(TransactionAspectSupport.class);
    }

    /** Whether the interceptor looks its manager up as a bean, and throws if there is none. */
    boolean needManagerBean() {
        return beans.containsLocalBean(TransactionManagementConfigUtils.TRANSACTION_ADVISOR_BEAN_NAME)
                && !has(TransactionManagementConfigurer.class);
    }

    private boolean has(Class<?> type) {
        return beans.getBeanNamesForType(type, true, false).length > 0;
    }

    /** Names a method that asks for a writing transaction, preferably one of the leader. */
    Optional<String> example() {
        return Stream.of(beans.getBeanDefinitionNames())
                .flatMap(name -> methodsOf(name).stream())
                .min(Comparator.comparing(method -> !method.isLeaderOnly()))
                .map(BeanMethod::describe);
    }

    /** Names the writing {@code @LeaderOnly} methods of these beans whose qualifier matches. It is empty by default. */
    Stream<String> ofLeader(List<String> names, Predicate<String> qualifier, Predicate<Method> filter) {
        return names.stream()
                .flatMap(name -> methodsOf(name).stream())
                .filter(method ->
                        method.isLeaderOnly() && qualifier.test(qualifierOf(method)) && filter.test(method.method()))
                .map(BeanMethod::describe);
    }

    private String qualifierOf(BeanMethod method) {
        TransactionAttribute attribute = annotations.getTransactionAttribute(method.method(), method.type());
        return Objects.requireNonNullElse(attribute == null ? null : attribute.getQualifier(), "");
    }

    private List<BeanMethod> methodsOf(String name) {
        try {
            Object bean = beans.getSingleton(name);
            Class<?> declared = bean != null && AopUtils.isAopProxy(bean)
                    ? AopUtils.getTargetClass(bean)
                    : beans.getType(name, false);
            // Spring's own beans are written to work without a manager, too.
            if (declared == null || declared.getName().startsWith("org.springframework.")) {
                return List.of();
            }
            Class<?> type = ClassUtils.getUserClass(declared);
            return Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS))
                    .filter(method -> !Modifier.isPrivate(method.getModifiers()) && writes(method, type))
                    .map(method -> new BeanMethod(name, type, method))
                    .toList();
        } catch (RuntimeException | LinkageError unloadable) {
            // The class needs a missing library, or its annotation is invalid.
            return List.of();
        }
    }

    private boolean writes(Method method, Class<?> type) {
        TransactionAttribute attribute = annotations.getTransactionAttribute(method, type);
        return attribute != null && !attribute.isReadOnly() && BEGINNING.contains(attribute.getPropagationBehavior());
    }
}
