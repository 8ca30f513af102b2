package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;

/**
 * Finds what is annotated with {@link LeaderOnly}. Of a listener method it notes the id, by which its container follows the
 * lease. In front of any other method it puts an advice. That comes before advices that begin something for the call, such
 * as a transaction, and inside {@code @Async}, so that it looks where and when the work is done.
 */
public final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartInitializingSingleton {
    private static final long serialVersionUID = 1L;

    /** Spring's listener annotations all carry it, whatever the technology. */
    private static final String LISTENER = "org.springframework.messaging.handler.annotation.MessageMapping";

    /** Its container serves other listeners too, and a channel keeps no message: its calls are skipped instead. */
    private static final String REDIS_LISTENER = "org.springframework.data.redis.annotation.RedisListener";

    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnlyPostProcessor.class);

    /** Methods that are called before there is a proxy, or past it. */
    private static final List<String> CALLBACKS =
            List.of("jakarta.annotation.PostConstruct", "jakarta.annotation.PreDestroy");

    /** A method of a bean. Beans of several classes can inherit the same one, and follow different leases. */
    private record BeanMethod(Class<?> type, Method method) {
        @Override
        public String toString() {
            return ClassUtils.getUserClass(type).getName() + "." + method.getName();
        }

        String shortName() {
            return ClassUtils.getShortName(ClassUtils.getUserClass(type)) + "." + method.getName();
        }
    }

    private final transient Set<Class<?>> scanned = ConcurrentHashMap.newKeySet();
    /** The lease that each method, and each listener's id, names. */
    private final transient Map<BeanMethod, String> methods = new ConcurrentHashMap<>();

    private final transient Map<String, String> listeners = new ConcurrentHashMap<>();
    private final transient Set<BeanMethod> scheduledEverywhere = ConcurrentHashMap.newKeySet();
    private final transient Map<BeanMethod, LeaseListeners> resolved = new ConcurrentHashMap<>();
    private final transient ObjectProvider<LeaderLifecycle> leases;
    private transient @Nullable EmbeddedValueResolver values;

    /**
     * For the methods of all beans.
     *
     * @param leases the leases of the application; not asked for before all singletons exist, or a method is called
     */
    public LeaderOnlyPostProcessor(ObjectProvider<LeaderLifecycle> leases) {
        this.leases = leases;
        // Before those of @Scheduled and @Async, which work on the proxy.
        setOrder(Ordered.LOWEST_PRECEDENCE - 1);
        setBeforeExistingAdvisors(true);
        setProxyTargetClass(true);
        this.advisor = new DefaultPointcutAdvisor(new Skippable(), (MethodInterceptor) this::invoke);
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        super.setBeanFactory(beanFactory);
        values = new EmbeddedValueResolver((ConfigurableBeanFactory) beanFactory);
    }

    /** Checks that every lease that is named exists. */
    @Override
    public void afterSingletonsInstantiated() {
        methods.forEach((method, lease) -> lifecycle(method.toString(), lease));
        listeners.forEach((id, lease) -> lifecycle("the listener '" + id + "'", lease));
    }

    /**
     * Registers a listener for the begin of work that only a leader does: a message of a container that follows a lease, or a
     * call of an annotated method. To be called once all singletons exist.
     *
     * @param listener called with the term, on the thread of the work and before it
     */
    public void onWork(Consumer<Lease> listener) {
        leases.forEach(lease -> lease.followers().onWork(listener));
    }

    /**
     * The term for whose leader this thread works.
     *
     * @return null where it does what every instance does
     */
    public @Nullable Lease termAtWork() {
        return LeaseListeners.termAtWork();
    }

    /** The ids of the annotated listeners that follow a lease. */
    Collection<String> listenersOf(LeaderLifecycle lifecycle) {
        return listeners.entrySet().stream()
                .filter(listener -> lifecycle.equals(lifecycle(listener.getKey(), listener.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The names of the other annotated methods that follow a lease. */
    Collection<String> methodsOf(LeaderLifecycle lifecycle) {
        return methods.entrySet().stream()
                .filter(method -> lifecycle.equals(lifecycle(method.getKey().toString(), method.getValue())))
                .map(method -> method.getKey().shortName())
                .toList();
    }

    /** The names of the scheduled methods without {@link LeaderOnly}. */
    Collection<String> scheduledEverywhere() {
        return scheduledEverywhere.stream().map(BeanMethod::shortName).toList();
    }

    @Override
    protected boolean isEligible(Class<?> targetClass) {
        if (AnnotationUtils.isCandidateClass(targetClass, LeaderOnly.class) && scanned.add(targetClass)) {
            scan(targetClass);
        }
        return super.isEligible(targetClass);
    }

    private void scan(Class<?> type) {
        LeaderOnly ofType = AnnotatedElementUtils.findMergedAnnotation(type, LeaderOnly.class);
        boolean effective = ofType != null && note(type, ofType);
        for (Method method :
                MethodIntrospector.selectMethods(type, (Method method) -> leaderOnly(method, type) != null)) {
            effective = true;
            LeaderOnly annotation = Objects.requireNonNull(leaderOnly(method, type));
            if (!note(method, annotation)) {
                BeanMethod annotated = new BeanMethod(type, method);
                requireAdvisable(annotated);
                methods.put(annotated, annotation.value());
            }
        }
        MethodIntrospector.selectMethods(
                        type, (Method method) -> isScheduled(method) && leaderOnly(method, type) == null)
                .forEach(method -> scheduledEverywhere.add(new BeanMethod(type, method)));
        if (ofType != null && !effective) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + type.getName() + " has no effect: the class has no listener method and no"
                            + " @Scheduled method.",
                    "Annotate the methods that only the leader is to run.");
        }
    }

    /** Whether it is a listener, whose container then follows the lease. */
    private boolean note(AnnotatedElement element, LeaderOnly annotation) {
        List<MergedAnnotation<?>> found = listenerAnnotations(element);
        for (MergedAnnotation<?> listener : found) {
            String id = Objects.requireNonNull(values).resolveStringValue(listener.getString("id"));
            if (id == null || id.isEmpty()) {
                String name = "@" + listener.getType().getSimpleName();
                throw new LeaseConfigurationException(
                        "@LeaderOnly on " + element + ": its " + name
                                + " has no id, and without one its container can't be found.",
                        "Set the attribute id of " + name + "."
                                + (listener.getValue("idIsGroup").isPresent()
                                        ? " Set idIsGroup = false as well, or the id becomes the consumer group."
                                        : ""));
            }
            String other = listeners.putIfAbsent(id, annotation.value());
            if (other != null && !other.equals(annotation.value())) {
                throw new LeaseConfigurationException(
                        "Two listeners have the id '" + id + "', and @LeaderOnly names a different lease for each.",
                        "Give one of them another id.");
            }
        }
        return !found.isEmpty();
    }

    /** What is said for a method; what its class says counts for listeners and scheduled methods only. */
    private static @Nullable LeaderOnly leaderOnly(Method method, Class<?> type) {
        LeaderOnly own = AnnotatedElementUtils.findMergedAnnotation(method, LeaderOnly.class);
        if (own != null) {
            return own;
        }
        LeaderOnly ofType = AnnotatedElementUtils.findMergedAnnotation(type, LeaderOnly.class);
        return ofType != null && startsWork(method) ? ofType : null;
    }

    private static boolean startsWork(Method method) {
        MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
        return annotations.isPresent(Scheduled.class)
                || annotations.isPresent(REDIS_LISTENER)
                || !listenerAnnotations(method).isEmpty();
    }

    private static boolean isScheduled(Method method) {
        return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).isPresent(Scheduled.class);
    }

    private static List<MergedAnnotation<?>> listenerAnnotations(AnnotatedElement element) {
        return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).stream(LISTENER)
                .<MergedAnnotation<?>>mapMulti((mapping, found) -> {
                    MergedAnnotation<?> listener = mapping.getMetaSource();
                    if (listener != null
                            && listener.getValue("id", String.class).isPresent()
                            && !listener.getType().getName().equals(REDIS_LISTENER)) {
                        found.accept(listener);
                    }
                })
                .toList();
    }

    private @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        Method method = AopUtils.getMostSpecificMethod(invocation.getMethod(), type);
        LeaseListeners listening = resolved.computeIfAbsent(new BeanMethod(type, method), called -> {
            LeaderOnly annotation = leaderOnly(method, type);
            return lifecycle(called.toString(), annotation == null ? "" : annotation.value())
                    .followers();
        });
        if (!listening.beginCall()) {
            return method.getReturnType() == Optional.class ? Optional.empty() : null;
        }
        try {
            return invocation.proceed();
        } finally {
            listening.endCall();
        }
    }

    private LeaderLifecycle lifecycle(String where, String name) {
        List<LeaderLifecycle> all = leases.stream().toList();
        List<LeaderLifecycle> meant = all.stream()
                .filter(each -> name.isEmpty() || each.name().equals(name))
                .toList();
        if (all.isEmpty()) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + where + " needs a leader, and a lease with partitions has none.",
                    "Add a lease without partitions under lease.leases.");
        }
        if (meant.size() != 1) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + where
                            + (name.isEmpty() ? " names no lease" : " names the lease '" + name + "'")
                            + ", and the leases are "
                            + all.stream().map(LeaderLifecycle::name).toList()
                            + ".",
                    "Let it name one of them.");
        }
        return meant.get(0);
    }

    private static void requireAdvisable(BeanMethod annotated) {
        Method method = annotated.method();
        boolean isForeign = (method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0
                && !method.getDeclaringClass()
                        .getPackageName()
                        .equals(annotated.type().getPackageName());
        if (isForeign
                || (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0
                || Modifier.isFinal(annotated.type().getModifiers())) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + annotated
                            + " has no effect: Spring can't intercept a method that is private, static or final, that is in a"
                            + " final class, or that is package-private and inherited from another package.",
                    "Make the class and the method non-final, and the method protected or public.");
        }
        MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
        if (CALLBACKS.stream().anyMatch(annotations::isPresent)) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + annotated
                            + " has no effect: Spring calls it on every instance when it makes or destroys the bean.",
                    "Listen to the events LeadershipAcquired and LeadershipLost instead.");
        }
        if (annotations.stream(Scheduled.class).anyMatch(LeaderOnlyPostProcessor::runsOnce)) {
            LOG.warn(
                    "The @LeaderOnly method {} is scheduled to run once after the start, and is skipped if another instance"
                            + " leads then. Listen to the event LeadershipAcquired instead, or give @Scheduled a fixed delay,"
                            + " a fixed rate or a cron expression",
                    annotated);
        }
        if (method.getReturnType() != void.class && method.getReturnType() != Optional.class) {
            throw new LeaseConfigurationException(
                    "@LeaderOnly on " + annotated + ", which returns "
                            + method.getReturnType().getSimpleName() + ": a skipped call has nothing to return.",
                    "Let it return nothing, or an Optional.");
        }
    }

    private static boolean runsOnce(MergedAnnotation<Scheduled> scheduled) {
        return Stream.of("cron", "fixedDelay", "fixedDelayString", "fixedRate", "fixedRateString")
                .allMatch(scheduled::hasDefaultValue);
    }

    /** The annotated methods that are no listeners. */
    private static final class Skippable extends StaticMethodMatcherPointcut {
        Skippable() {
            setClassFilter(type -> AnnotationUtils.isCandidateClass(type, LeaderOnly.class));
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            Method specific = AopUtils.getMostSpecificMethod(method, targetClass);
            return leaderOnly(specific, targetClass) != null
                    && listenerAnnotations(specific).isEmpty();
        }
    }
}
