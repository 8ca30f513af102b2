package io.leasehold.spring.internal.wiring;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.LeaderOnlyMarker;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.leaderonly.ContextHierarchy;
import io.leasehold.spring.internal.leaderonly.LeaderOnlyAdvice;
import io.leasehold.spring.internal.leaderonly.LeaderOnlyRegistry;
import io.leasehold.spring.internal.leaderonly.LeaseResolver;
import io.leasehold.spring.internal.transaction.CallerTransactions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/**
 * Applies {@link LeaderOnly} to beans. For a listener method, it records the id, so that the container follows the
 * lease. Any other method gets an advice that checks the lease.
 *
 * <p>The advice runs before advice that begins something for the call, such as a transaction. It runs inside
 * {@code @Async}, {@code @Retryable} and {@code @ConcurrencyLimit}, so that it checks the lease where and when the work
 * is done. Any other advice may delay or repeat the call too, so a second check follows the last advice.
 */
public final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartInitializingSingleton, LeaderOnlyMarker {
    private static final long serialVersionUID = 1L;

    private final transient LeaseResolver leases;
    private transient @Nullable ConfigurableListableBeanFactory beans;
    private transient @Nullable LeaderOnlyRegistry registry;
    private transient @Nullable LeaderOnlyAdvice advice;

    /**
     * Creates the post-processor.
     *
     * @param leases the leases of the application; not resolved before all singletons exist, or a method is called
     */
    public LeaderOnlyPostProcessor(ObjectProvider<LeaderLifecycle> leases) {
        this.leases = new LeaseResolver(() -> leases.stream()
                .map(lease -> ManagedLease.ACCESSOR.get(lease).work())
                .toList());
        // Before the post-processors of @Scheduled, @Async, @Retryable and @ConcurrencyLimit, which work on the proxy.
        setOrder(Ordered.LOWEST_PRECEDENCE - 2);
        setBeforeExistingAdvisors(true);
        setProxyTargetClass(true);
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        super.setBeanFactory(beanFactory);
        beans = (ConfigurableListableBeanFactory) beanFactory;
        registry = new LeaderOnlyRegistry(beans, leases);
        ObjectProvider<CallerTransactions> transactions = beanFactory.getBeanProvider(CallerTransactions.class);
        advice = new LeaderOnlyAdvice(registry, leases, SingletonSupplier.of(transactions::getIfUnique));
        advisor = advice.firstCheck();
        ContextHierarchy.inheritFencing(beans);
    }

    /** Checks that every lease that is named exists. */
    @Override
    public void afterSingletonsInstantiated() {
        registry().validate();
        // Later post-processors may have added advice.
        registry().annotatedSingletons().forEach(advice()::complete);
        Objects.requireNonNull(beans).addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object lateBean, String name) {
                if (LeaderOnlyAdvice.isGuarded(lateBean)) {
                    advice().complete(lateBean);
                }
                return lateBean;
            }
        });
        registry().prepareScheduled();
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        if (bean instanceof AopInfrastructureBean) {
            return bean;
        }
        Class<?> type = AopUtils.getTargetClass(bean);
        boolean annotated = registry().add(beanName, type);

        Object processed = super.postProcessAfterInitialization(bean, beanName);
        if (annotated) {
            advice().addLastCheck(processed);
        }
        registry().addScheduled(beanName, processed, type);
        return processed;
    }

    @Override
    protected boolean isEligible(Class<?> targetClass) {
        return registry().isCandidate(targetClass) && super.isEligible(targetClass);
    }

    public LeaderOnlyRegistry registry() {
        return Objects.requireNonNull(registry);
    }

    private LeaderOnlyAdvice advice() {
        return Objects.requireNonNull(advice);
    }
}
