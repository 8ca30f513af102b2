package io.leasehold.spring.internal.container;

import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.work.LeaderContext;
import java.lang.reflect.Modifier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;

/** The advice that checks the lease before a listener handles a message. */
public record ListenerGuard(ContainerAdapter container) implements MethodInterceptor {

    public static boolean isOn(Object listener) {
        return listener instanceof Advised proxy
                && Stream.of(proxy.getAdvisors()).anyMatch(advisor -> advisor.getAdvice() instanceof ListenerGuard);
    }

    /** Creates a proxy with the interfaces of the listener, and with this guard as its first advice. */
    public Object proxy(Object listener, Consumer<ProxyFactory> customizer) {
        ProxyFactory factory = new ProxyFactory(proxiedInterfaces(listener.getClass()));
        factory.setTarget(listener);
        customizer.accept(factory);
        factory.addAdvice(0, this);
        return factory.getProxy(listener.getClass().getClassLoader());
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        if (!ListenerCall.CALLBACKS.contains(call.getMethod().getName())) {
            return call.proceed();
        }
        container.admit(call.getArguments());
        try {
            Object result = call.proceed();
            LeaderContext.current().requireComplete();
            container.gate().counts().countHandled();
            return result;
        } catch (Throwable failure) {
            container.refuseIfTermEnded(failure, call.getArguments());
            container.gate().counts().countFailed();
            throw failure;
        } finally {
            container.gate().leave();
        }
    }

    /** In the order of the proxy, which a native image has to know in advance. */
    public static Class<?>[] proxiedInterfaces(Class<?> listenerClass) {
        return interfacesOf(listenerClass).distinct().toArray(Class<?>[]::new);
    }

    /** Omits sealed and non-public interfaces, which a proxy can't always implement. */
    private static Stream<Class<?>> interfacesOf(Class<?> type) {
        Stream<Class<?>> above = Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .flatMap(ListenerGuard::interfacesOf);
        return type.isInterface() && !type.isSealed() && Modifier.isPublic(type.getModifiers())
                ? Stream.concat(Stream.of(type), above)
                : above;
    }
}
