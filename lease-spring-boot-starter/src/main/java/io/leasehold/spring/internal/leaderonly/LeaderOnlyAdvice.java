package io.leasehold.spring.internal.leaderonly;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.Admission;
import io.leasehold.spring.internal.LeaderContext;
import io.leasehold.spring.internal.job.ScheduledRun;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.core.annotation.AnnotationUtils;

/**
 * Checks the lease around the calls of {@link LeaderOnly} methods. The first check admits or skips a call. Other advice may delay
 * or repeat the call, so a second check follows the last advice. Thread-safe.
 */
public final class LeaderOnlyAdvice {
    private final LeaderOnlyRegistry registry;
    private final LeaseResolver leases;
    private final SkippedCallWarnings warnings = new SkippedCallWarnings();
    private final Advisor lastCheck = new DefaultPointcutAdvisor(
            new Methods(method -> method.isAdvised() || (method.annotation() != null && method.isListener())),
            (MethodInterceptor) this::checkAgain);

    public LeaderOnlyAdvice(LeaderOnlyRegistry registry, LeaseResolver leases) {
        this.registry = registry;
        this.leases = leases;
    }

    public Advisor firstCheck() {
        return new DefaultPointcutAdvisor(new Methods(LeaderOnlyMethod::isAdvised), (MethodInterceptor) this::invoke);
    }

    /** Adds the second check if the bean has other advice. */
    public void addLastCheck(Object bean) {
        if (registry.interceptsMethods() && bean instanceof Advised proxy && !proxy.isFrozen()) {
            List<Advisor> all = List.of(proxy.getAdvisors());
            if (!all.stream().allMatch(LeaderOnlyAdvice::isOwn) && !lastCheck.equals(all.get(all.size() - 1))) {
                proxy.addAdvisor(lastCheck);
            }
        }
    }

    /** Whether the post-processor of any context has advised the bean. */
    static boolean isGuarded(@Nullable Object bean) {
        return bean instanceof Advised proxy && Stream.of(proxy.getAdvisors()).anyMatch(LeaderOnlyAdvice::isOwn);
    }

    private static boolean isOwn(Advisor advisor) {
        return advisor instanceof DefaultPointcutAdvisor own && own.getPointcut() instanceof Methods;
    }

    private @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        LeaderOnlyMethod annotated = methodOf(invocation);
        Admission admission = leases.resolve(annotated);
        if (LeaderContext.current().admittedTerm() != null || registry.handlesMessages(annotated)) {
            // After a skipped call, the caller would acknowledge or commit work that wasn't done.
            if (!admission.beginRequiredCall()) {
                throw notHeld(annotated);
            }
        } else if (!admission.beginCall()) {
            annotated.requireSkippable();
            warnings.skipped(annotated, admission);
            return skip(invocation);
        }
        ScheduledRun run = ScheduledRun.of(invocation);
        if (run == null) {
            return proceed(invocation, admission);
        }
        try {
            Lease term = Objects.requireNonNull(LeaderContext.current().admittedTerm());
            return run.isObsolete(term) ? skip(invocation) : run.attempt(term, invocation);
        } finally {
            admission.endCall();
        }
    }

    private static @Nullable Object skip(MethodInvocation invocation) {
        return invocation.getMethod().getReturnType() == Optional.class ? Optional.empty() : null;
    }

    /** Throws instead of skipping: the advice around it would commit or cache the result of a skipped call. */
    private @Nullable Object checkAgain(MethodInvocation invocation) throws Throwable {
        Lease term = LeaderContext.current().admittedTerm();
        if (term != null && term.isHeld()) {
            ScheduledRun run = ScheduledRun.of(invocation);
            return run == null ? invocation.proceed() : run.invokeMethod(term, invocation);
        }
        LeaderOnlyMethod annotated = methodOf(invocation);
        if (term == null && annotated.isListener()) {
            // A listener may be called directly: only its container follows the lease.
            return invocation.proceed();
        }
        // Without a term, an advice has moved the call to another thread.
        Admission admission = leases.resolve(annotated);
        if (term != null || !admission.beginRequiredCall()) {
            throw notHeld(annotated);
        }
        return proceed(invocation, admission);
    }

    private static @Nullable Object proceed(MethodInvocation begun, Admission admission) throws Throwable {
        try {
            return begun.proceed();
        } finally {
            admission.endCall();
        }
    }

    private NotHolderException notHeld(LeaderOnlyMethod method) {
        return new NotHolderException(
                "The @LeaderOnly method " + method + " was called while this process does not hold the lease '"
                        + leases.resolve(method).leaseName() + "'");
    }

    private static LeaderOnlyMethod methodOf(MethodInvocation invocation) {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        return new LeaderOnlyMethod(type, AopUtils.getMostSpecificMethod(invocation.getMethod(), type));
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
