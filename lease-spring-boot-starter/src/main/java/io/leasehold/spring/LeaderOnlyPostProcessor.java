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
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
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
 * as a transaction, and inside {@code @Async}, so that it looks where and when the work is done.
 */
@SuppressWarnings("deprecation")
public final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartInitializingSingleton {
    private static final long serialVersionUID = 1L;

    private final transient Map<LeaderOnlyMethod, LeaseListeners> resolved = new ConcurrentHashMap<>();
    private final transient SkippedMessageWarning skippedMessages = new SkippedMessageWarning();
    private final transient ObjectProvider<LeaderLifecycle> leases;
    private transient @Nullable LeaderOnlyRegistry registry;

    private transient boolean interceptsMethods = true;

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
        String environment = ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME;
        interceptsMethods = !beanFactory.containsBean(environment)
                || Binder.get(beanFactory.getBean(environment, Environment.class))
                        .bind("lease.leader-only.enabled", Boolean.class)
                        .orElse(true);
        registry = new LeaderOnlyRegistry((ConfigurableListableBeanFactory) beanFactory, interceptsMethods);
    }

    /** Checks that every lease that is named exists. */
    @Override
    public void afterSingletonsInstantiated() {
        registry().methods().forEach((method, lease) -> lifecycle(method.toString(), lease));
        registry().followers().forEach(this::lifecycle);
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
        if (!(bean instanceof AopInfrastructureBean)) {
            registry().add(beanName, AopUtils.getTargetClass(bean));
        }
        return super.postProcessAfterInitialization(bean, beanName);
    }

    @Override
    protected boolean isEligible(Class<?> targetClass) {
        return interceptsMethods && super.isEligible(targetClass);
    }

    private LeaderOnlyRegistry registry() {
        return Objects.requireNonNull(registry);
    }

    private @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        Method method = AopUtils.getMostSpecificMethod(invocation.getMethod(), type);
        LeaderOnlyMethod annotated = new LeaderOnlyMethod(type, method);
        LeaseListeners listening = resolved.computeIfAbsent(annotated, called -> {
            LeaderOnly annotation = called.annotation();
            return lifecycle(called.toString(), annotation == null ? "" : annotation.value())
                    .followers();
        });
        if (termAtWork() != null || registry().handlesMessages(annotated)) {
            // After a skipped call, the caller would acknowledge or commit work that wasn't done.
            if (!listening.beginRequiredCall()) {
                throw new NotHolderException("The @LeaderOnly method " + annotated
                        + " was called while this process does not hold the lease '"
                        + listening.lease().settings().name() + "'");
            }
        } else if (!listening.beginCall()) {
            annotated.requireSkippable();
            skippedMessages.skipped(annotated);
            return method.getReturnType() == Optional.class ? Optional.empty() : null;
        }
        try {
            return invocation.proceed();
        } finally {
            listening.endCall();
        }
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

    /** The annotated methods that are no listeners. */
    private static final class Skippable extends StaticMethodMatcherPointcut {
        Skippable() {
            setClassFilter(type -> AnnotationUtils.isCandidateClass(type, LeaderOnly.class));
        }

        @Override
        public boolean matches(Method method, Class<?> targetClass) {
            return new LeaderOnlyMethod(targetClass, AopUtils.getMostSpecificMethod(method, targetClass)).isAdvised();
        }
    }
}
