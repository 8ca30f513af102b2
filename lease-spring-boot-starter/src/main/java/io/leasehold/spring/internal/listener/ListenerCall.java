package io.leasehold.spring.internal.listener;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.messaging.handler.HandlerMethod;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A method of the application that a container calls. Spring's adapters have no getters for it, so this class reads their fields.
 *
 * @param bean the object that the container calls, which may be a proxy
 * @param isAwaited whether the container waits for a future that the method returns
 */
public record ListenerCall(Object bean, Method method, boolean isAwaited) {
    private static final String BLOCKING = "blockingMessageListener";

    /** The fields that lead from an adapter to its methods. */
    public static final Set<String> FIELDS = Set.of(
            BLOCKING,
            "compositeInvocableHandler",
            "defaultHandler",
            "delegate",
            "delegatingHandler",
            "handlerAdapter",
            "handlerMethod",
            "handlers",
            "invokerHandlerMethod");

    /** The methods of the brokers' listener interfaces that get a message. */
    public static final Set<String> CALLBACKS = Set.of("onMessage", "onMessageBatch", "onAmqpMessage", "received");

    private static final boolean MESSAGING = ClassUtils.isPresent(
            "org.springframework.messaging.handler.HandlerMethod", ListenerCall.class.getClassLoader());

    public ListenerCall {
        method = AopUtils.getMostSpecificMethod(method, typeOf(bean));
    }

    /** Omits the methods behind an adapter of the application. */
    public static List<ListenerCall> allOf(ListenerOwner container) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<ListenerCall> calls = new ArrayList<>();
        container.listeners().forEach(listener -> collect(listener, container.awaitsFutures(), seen, calls));
        return calls;
    }

    private static void collect(@Nullable Object found, boolean isAwaited, Set<Object> seen, List<ListenerCall> calls) {
        if (found == null || !seen.add(targetOf(found))) {
            return;
        }
        Object target = targetOf(found);
        ListenerCall call = MESSAGING ? Messaging.callOf(target, isAwaited) : null;
        if (call != null) {
            calls.add(call);
        } else if (target instanceof Collection<?> handlers) {
            handlers.forEach(handler -> collect(handler, isAwaited, seen, calls));
        } else {
            callbacksOf(typeOf(found)).forEach(method -> calls.add(new ListenerCall(found, method, isAwaited)));
            for (Field field : fieldsOf(target.getClass())) {
                ReflectionUtils.makeAccessible(field);
                boolean stillAwaited = isAwaited && !field.getName().equals(BLOCKING);
                collect(ReflectionUtils.getField(field, target), stillAwaited, seen, calls);
            }
        }
    }

    /** The fields that this class reads from an object of the type. */
    public static List<Field> fieldsOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            if (isOfLibrary(owner)) {
                ReflectionUtils.doWithLocalFields(owner, fields::add);
            }
        }
        return fields.stream().filter(field -> FIELDS.contains(field.getName())).toList();
    }

    /** The application's methods of a listener interface, or else the default method of the JMS and RabbitMQ adapters. */
    private static List<Method> callbacksOf(Class<?> type) {
        List<Method> callbacks = ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                .flatMap(implemented -> Stream.of(implemented.getMethods()))
                .filter(method -> CALLBACKS.contains(method.getName()))
                .toList();
        return (callbacks.isEmpty()
                        ? Stream.of(type.getMethods())
                                .filter(method -> method.getName().equals("handleMessage"))
                        : callbacks.stream())
                .map(method -> AopUtils.getMostSpecificMethod(method, type))
                .filter(method -> !method.isDefault() && !isOfLibrary(method.getDeclaringClass()))
                .distinct()
                .toList();
    }

    private static boolean isOfLibrary(Class<?> type) {
        return type.getName().startsWith("org.springframework.")
                || type.getName().startsWith("io.awspring.cloud");
    }

    /** The bean's class, without any proxy. */
    public Class<?> type() {
        return typeOf(bean);
    }

    private static Class<?> typeOf(Object bean) {
        return ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
    }

    /** Whether the container calls this object, or a proxy of the same target. */
    @SuppressWarnings("ReferenceEquality")
    public boolean isOn(@Nullable Object other) {
        return other != null && targetOf(other) == targetOf(bean);
    }

    /** The bean, and the target of each proxy. */
    public Stream<Object> layers() {
        return Stream.iterate(bean, Objects::nonNull, AopProxyUtils::getSingletonTarget);
    }

    /** Returns the object behind all proxies that have a fixed target. */
    public static Object targetOf(Object candidate) {
        Object target = AopProxyUtils.getSingletonTarget(candidate);
        return target == null ? candidate : targetOf(target);
    }

    /** Spring Messaging is optional. */
    private static final class Messaging {
        static @Nullable ListenerCall callOf(Object found, boolean isAwaited) {
            return found instanceof HandlerMethod handler
                    ? new ListenerCall(handler.getBean(), handler.getMethod(), isAwaited)
                    : null;
        }
    }
}
