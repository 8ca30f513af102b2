package io.leasehold.spring.internal.leaderonly;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.MethodCalls.Call;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Follows the calls of a message's handlers through the application's code, up to the {@code @LeaderOnly} methods that throw
 * on a standby. It doesn't follow a call whose target isn't certain. Used once, by one thread.
 */
public final class CallSearch {
    private static final Set<String> LEASE_CHECKS =
            Set.of("isHeld", "isSurrendering", "requireEpoch", "current", "status");

    private final ConfigurableListableBeanFactory beans;
    private final Set<LeaderOnlyMethod> skippable;
    private final Set<String> packages = new HashSet<>();
    private final Set<LeaderOnlyMethod> visited = new HashSet<>();
    private final Set<LeaderOnlyMethod> found = new LinkedHashSet<>();
    private boolean checksLease;

    /** Whether the code calls a {@code @LeaderOnly} method that takes a function, and may so run it only on the leader. */
    private boolean passesTask;

    CallSearch(ConfigurableListableBeanFactory beans, Set<LeaderOnlyMethod> skippable) {
        this.beans = beans;
        this.skippable = skippable;
        skippable.forEach(method -> packages.add(MethodCalls.rootPackageOf(method.type())));
    }

    /** Follows the handlers. The {@code @Bean} methods of the related beans may have created their lambdas. */
    public CallSearch from(HandlerMethods handlers, List<String> related) {
        for (LeaderOnlyMethod method : handlers.methods()) {
            if (method.isAdvised()) {
                reach(method);
            } else {
                fromCallback(method);
            }
        }
        handlers.functions(beans, related).forEach(function -> fromFunction(function, null));
        return this;
    }

    /** @param creator the class whose code has made the function; null for a {@code @Bean} method */
    void fromFunction(Call function, @Nullable Class<?> creator) {
        if (function.method().isSynthetic()) {
            packages.add(MethodCalls.rootPackageOf(function.owner()));
        }
        follow(function, creator);
    }

    void fromCallback(LeaderOnlyMethod callback) {
        packages.add(MethodCalls.rootPackageOf(callback.type()));
        read(callback);
    }

    /**
     * Whether the caller checks the lease, or each of the methods that are searched for does so in its own body. A check in the
     * code that they call may come after part of their work.
     */
    boolean findsLeaseCheckIn(LeaderOnlyMethod caller) {
        visited.addAll(skippable);
        packages.add(MethodCalls.rootPackageOf(caller.method().getDeclaringClass()));
        fromCallback(caller);
        return checksLease
                || passesTask
                || skippable.stream()
                        .allMatch(called ->
                                MethodCalls.in(called.method()).stream().anyMatch(CallSearch::isLeaseCheck));
    }

    /** The methods that the code calls. Empty if it checks the lease itself. */
    public List<LeaderOnlyMethod> found() {
        return checksLease ? List.of() : List.copyOf(found);
    }

    /** The search ends here, because the calls within a {@code @LeaderOnly} method are never skipped. */
    private void reach(LeaderOnlyMethod advised) {
        if (skippable.contains(advised)) {
            found.add(advised);
        }
        passesTask |= Stream.of(advised.method().getParameterTypes())
                .anyMatch(type -> type.isAnnotationPresent(FunctionalInterface.class));
    }

    private void read(LeaderOnlyMethod caller) {
        if (isApplication(caller.method().getDeclaringClass()) && visited.add(caller)) {
            checksLease |= tracksLeadership(caller.type());
            MethodCalls.in(caller.method()).forEach(call -> follow(call, caller.type()));
        }
    }

    private void follow(Call call, @Nullable Class<?> caller) {
        Method method = call.method();
        if (isLeaseCheck(call)) {
            checksLease = true;
        } else if (isApplication(call.owner())) {
            if (caller != null && isOwn(call.owner(), caller)) {
                // A call within a bean bypasses its proxy.
                read(methodOf(call.owner().isAssignableFrom(caller) ? caller : call.owner(), method));
            } else {
                followToOtherObject(call);
            }
        }
    }

    private void followToOtherObject(Call call) {
        List<Class<?>> types = Stream.of(beans.getBeanNamesForType(call.owner(), true, false))
                .flatMap(name -> Stream.<Class<?>>ofNullable(typeOf(name)))
                .distinct()
                .toList();
        if (types.size() <= 1) {
            LeaderOnlyMethod target = methodOf(types.isEmpty() ? call.owner() : types.get(0), call.method());
            if (target.isAdvised()) {
                reach(target);
            } else {
                read(target);
            }
        }
    }

    private @Nullable Class<?> typeOf(String name) {
        Object bean = beans.getSingleton(name);
        Class<?> type = bean == null ? beans.getType(name, false) : AopUtils.getTargetClass(bean);
        return type == null ? null : ClassUtils.getUserClass(type);
    }

    private static LeaderOnlyMethod methodOf(Class<?> type, Method method) {
        return new LeaderOnlyMethod(type, AopUtils.getMostSpecificMethod(method, type));
    }

    /** Whether the call may be on {@code this}, or on the instance around it. */
    private static boolean isOwn(Class<?> owner, Class<?> caller) {
        Class<?> outer = caller.getEnclosingClass();
        return (!owner.isInterface() && owner.isAssignableFrom(caller))
                || (outer != null && !Modifier.isStatic(caller.getModifiers()) && isOwn(owner, outer));
    }

    private static boolean isLeaseCheck(Call call) {
        String name = call.method().getName();
        String declaring = call.method().getDeclaringClass().getName();
        return ((call.owner() == LeaderLease.class || call.owner() == Lease.class) && LEASE_CHECKS.contains(name))
                || (declaring.equals("io.leasehold.spring.ListenerContainer") && name.equals("enter"))
                || name.equals("isLeader");
    }

    /** Such a class may check a flag of its own. */
    private static boolean tracksLeadership(Class<?> type) {
        return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                .flatMap(method -> Stream.concat(Stream.of(method.getParameterTypes()), eventsOf(method)))
                .anyMatch(event -> event == LeadershipAcquired.class || event == LeadershipLost.class);
    }

    private static Stream<Class<?>> eventsOf(Method method) {
        EventListener listener = AnnotatedElementUtils.findMergedAnnotation(method, EventListener.class);
        return listener == null ? Stream.empty() : Stream.of(listener.classes());
    }

    private boolean isApplication(Class<?> type) {
        return packages.contains(MethodCalls.rootPackageOf(type));
    }
}
