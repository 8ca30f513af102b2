package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnlyRegistry.Follower;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.Environment;

/**
 * Finds what is annotated with {@link LeaderOnly}. Of a listener method it notes the id, by which its container follows the
 * lease. In front of any other method it puts an advice. That comes before advices that begin something for the call, such
 * as a transaction, and inside {@code @Async}, {@code @Retryable} and {@code @ConcurrencyLimit}, so that it checks the lease
 * where and when the work is done. Any other advice may delay or repeat the call too, so a second check follows the last one.
 */
@SuppressWarnings("deprecation")
public final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartInitializingSingleton {
    private static final long serialVersionUID = 1L;

    private final transient Map<LeaderOnlyMethod, LeaderLifecycle> resolved = new ConcurrentHashMap<>();
    private final transient SkippedCallWarnings warnings = new SkippedCallWarnings();
    private final transient ObjectProvider<LeaderLifecycle> leases;
    private final transient Advisor lastCheck = new DefaultPointcutAdvisor(
            new Methods(method -> method.isAdvised() || (method.annotation() != null && method.isListener())),
            (MethodInterceptor) this::checkAgain);
    private transient @Nullable LeaderOnlyRegistry registry;

    private transient boolean interceptsMethods = true;

    /**
     * For the methods of all beans.
     *
     * @param leases the leases of the application; not asked for before all singletons exist, or a method is called
     */
    public LeaderOnlyPostProcessor(ObjectProvider<LeaderLifecycle> leases) {
        this.leases = leases;
        // Before those of @Scheduled, @Async, @Retryable and @ConcurrencyLimit, which work on the proxy.
        setOrder(Ordered.LOWEST_PRECEDENCE - 2);
        setBeforeExistingAdvisors(true);
        setProxyTargetClass(true);
        this.advisor =
                new DefaultPointcutAdvisor(new Methods(LeaderOnlyMethod::isAdvised), (MethodInterceptor) this::invoke);
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        super.setBeanFactory(beanFactory);
        String environment = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;
        interceptsMethods = !beanFactory.containsBean(environment)
                || Binder.get(beanFactory.getBean(environment, Environment.class))
                        .bind("lease.leader-only.enabled", Boolean.class)
                        .orElse(true);
        registry = new LeaderOnlyRegistry((ConfigurableListableBeanFactory) beanFactory, interceptsMethods);
        ContextHierarchy.inheritFencing((ConfigurableListableBeanFactory) beanFactory);
    }

    /** Checks that every lease that is named exists. */
    @Override
    public void afterSingletonsInstantiated() {
        registry().methods().forEach((method, lease) -> lifecycle(method.toString(), lease));
        registry().followers().forEach(this::lifecycle);
        if (registry().isInChild()) {
            findSources(true);
        }
        if (interceptsMethods) {
            registry().warnOfUnprocessedBeans();
        }
        // Later post-processors may have added advice.
        registry().annotatedSingletons().forEach(this::addLastCheck);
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
     * The term for whose leader this thread works: in a message, an annotated method or a listener of {@link
     * LeadershipAcquired}.
     *
     * @return null where it does what every instance does
     */
    public @Nullable Lease termAtWork() {
        Lease term = LeaseListeners.termAtWork();
        return term != null ? term : TermPreparation.current();
    }

    /** See {@link LeaderOnlyRegistry#findSources}. */
    void findSources(boolean complete) {
        registry().findSources(complete);
    }

    /** The names of the containers that follow a lease because of an annotation. */
    Collection<String> listenersOf(LeaderLifecycle lifecycle) {
        return registry().followers().stream()
                .filter(follower -> lifecycle.equals(lifecycle(follower)))
                .map(Follower::container)
                .toList();
    }

    /** The names of the other annotated methods that follow a lease. */
    Collection<String> methodsOf(LeaderLifecycle lifecycle) {
        return registry().methods().entrySet().stream()
                .filter(method -> lifecycle.equals(lifecycle(method.getKey().toString(), method.getValue())))
                .map(method -> method.getKey().shortName())
                .toList();
    }

    /** The names of the scheduled methods without {@link LeaderOnly}. */
    Collection<String> scheduledEverywhere() {
        return registry().scheduledEverywhere().stream()
                .map(LeaderOnlyMethod::shortName)
                .toList();
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        boolean annotated =
                !(bean instanceof AopInfrastructureBean) && registry().add(beanName, AopUtils.getTargetClass(bean));
        Object processed = super.postProcessAfterInitialization(bean, beanName);
        if (annotated) {
            addLastCheck(processed);
        }
        return processed;
    }

    private void addLastCheck(Object bean) {
        if (interceptsMethods && bean instanceof Advised proxy && !proxy.isFrozen()) {
            List<Advisor> all = List.of(proxy.getAdvisors());
            if (!all.stream().allMatch(LeaderOnlyPostProcessor::isOwn) && !lastCheck.equals(all.get(all.size() - 1))) {
                proxy.addAdvisor(lastCheck);
            }
        }
    }

    /** Whether the post-processor of any context has advised the bean. */
    static boolean isGuarded(@Nullable Object bean) {
        return bean instanceof Advised proxy && Stream.of(proxy.getAdvisors()).anyMatch(LeaderOnlyPostProcessor::isOwn);
    }

    private static boolean isOwn(Advisor advisor) {
        return advisor instanceof DefaultPointcutAdvisor own && own.getPointcut() instanceof Methods;
    }

    @Override
    protected boolean isEligible(Class<?> targetClass) {
        return interceptsMethods && super.isEligible(targetClass);
    }

    private LeaderOnlyRegistry registry() {
        return Objects.requireNonNull(registry);
    }

    private @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        LeaderOnlyMethod annotated = methodOf(invocation);
        LeaderLifecycle lease = leaseOf(annotated);
        LeaseListeners listening = lease.followers();
        if (LeaseListeners.termAtWork() != null || registry().handlesMessages(annotated)) {
            // After a skipped call, the caller would acknowledge or commit work that wasn't done.
            if (!listening.beginRequiredCall()) {
                throw notHeld(annotated);
            }
        } else if (!listening.beginCall()) {
            annotated.requireSkippable();
            warnings.skipped(annotated, lease);
            return annotated.method().getReturnType() == Optional.class ? Optional.empty() : null;
        }
        return proceed(invocation, listening);
    }

    /** Throws instead of skipping: the advice around it would commit or cache the result of a skipped call. */
    private @Nullable Object checkAgain(MethodInvocation invocation) throws Throwable {
        Lease term = LeaseListeners.termAtWork();
        if (term != null && term.isHeld()) {
            return invocation.proceed();
        }
        LeaderOnlyMethod annotated = methodOf(invocation);
        if (term == null && annotated.isListener()) {
            // A listener may be called directly: only its container follows the lease.
            return invocation.proceed();
        }
        // Without a term, an advice has moved the call to another thread.
        LeaseListeners listening = leaseOf(annotated).followers();
        if (term != null || !listening.beginRequiredCall()) {
            throw notHeld(annotated);
        }
        return proceed(invocation, listening);
    }

    private static @Nullable Object proceed(MethodInvocation begun, LeaseListeners listening) throws Throwable {
        try {
            return begun.proceed();
        } finally {
            listening.endCall();
        }
    }

    private NotHolderException notHeld(LeaderOnlyMethod method) {
        return new NotHolderException(
                "The @LeaderOnly method " + method + " was called while this process does not hold the lease '"
                        + leaseOf(method).name() + "'");
    }

    private static LeaderOnlyMethod methodOf(MethodInvocation invocation) {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        return new LeaderOnlyMethod(type, AopUtils.getMostSpecificMethod(invocation.getMethod(), type));
    }

    private LeaderLifecycle leaseOf(LeaderOnlyMethod method) {
        return resolved.computeIfAbsent(method, called -> {
            LeaderOnly annotation = called.annotation();
            return lifecycle(called.toString(), annotation == null ? "" : annotation.value());
        });
    }

    private LeaderLifecycle lifecycle(Follower follower) {
        return lifecycle("the listener '" + follower.container() + "'", follower.lease());
    }

    private LeaderLifecycle lifecycle(String where, String name) {
        List<LeaderLifecycle> all = leases.stream().toList();
        List<LeaderLifecycle> meant = all.stream()
                .filter(each -> name.isEmpty() || each.name().equals(name))
                .toList();
        if (all.isEmpty()) {
            throw new UnsuitableListenerException(
                    "@LeaderOnly on " + where + " needs a leader, and a lease with partitions has none.",
                    "Add a lease without partitions under lease.leases.");
        }
        if (meant.size() != 1) {
            throw new UnsuitableListenerException(
                    "@LeaderOnly on " + where
                            + (name.isEmpty() ? " names no lease" : " names the lease '" + name + "'")
                            + ", and the leases are "
                            + all.stream().map(LeaderLifecycle::name).toList()
                            + ".",
                    "Let it name one of them.");
        }
        return meant.get(0);
    }

    private static final class Methods extends StaticMethodMatcherPointcut {
        private final Predicate<LeaderOnlyMethod> filter;

        Methods(Predicate<LeaderOnlyMethod> filter) {
            this.filter = filter;
            setClassFilter(type -> AnnotationUtils.isCandidateClass(type, LeaderOnly.class));
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return filter.test(new LeaderOnlyMethod(targetClass, AopUtils.getMostSpecificMethod(method, targetClass)));
        }
    }
}
