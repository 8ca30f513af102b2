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
final class CallSearch {
    private static final Set<String> LEASE_CHECKS =
            Set.of("isHeld", "isSurrendering", "requireEpoch", "current", "status");

    private final ConfigurableListableBeanFactory beans;
    private final Set<LeaderOnlyMethod> throwing;
    private final Set<String> packages = new HashSet<>();
    private final Set<LeaderOnlyMethod> visited = new HashSet<>();
    private final Set<LeaderOnlyMethod> found = new LinkedHashSet<>();
    private boolean checksLease;

    CallSearch(ConfigurableListableBeanFactory beans, Set<LeaderOnlyMethod> throwing) {
        this.beans = beans;
        this.throwing = throwing;
        throwing.forEach(method -> packages.add(MethodCalls.rootPackageOf(method.type())));
    }

    /**
     * The throwing methods that the handlers call. Empty if they check the lease themselves.
     *
     * @param related the beans whose {@code @Bean} methods may have created the handlers' lambdas
     */
    Set<LeaderOnlyMethod> from(HandlerMethods handlers, List<String> related) {
        for (LeaderOnlyMethod method : handlers.methods()) {
            packages.add(MethodCalls.rootPackageOf(method.type()));
            enter(method);
        }
        for (Call function : handlers.functions(beans, related)) {
            if (function.method().isSynthetic()) {
                packages.add(MethodCalls.rootPackageOf(function.owner()));
            }
            follow(function, null);
        }
        return checksLease ? Set.of() : found;
    }

    /** Follows a call through the bean's proxy. The calls within a {@code @LeaderOnly} method are the leader's work. */
    private void enter(LeaderOnlyMethod method) {
        if (!method.isAdvised()) {
            read(method);
        } else if (throwing.contains(method)) {
            found.add(method);
        }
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
                read(LeaderOnlyMethod.called(call.owner().isAssignableFrom(caller) ? caller : call.owner(), method));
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
            enter(LeaderOnlyMethod.called(types.isEmpty() ? call.owner() : types.get(0), call.method()));
        }
    }

    private @Nullable Class<?> typeOf(String name) {
        Object bean = beans.getSingleton(name);
        Class<?> type = bean == null ? beans.getType(name, false) : AopUtils.getTargetClass(bean);
        return type == null ? null : ClassUtils.getUserClass(type);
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
