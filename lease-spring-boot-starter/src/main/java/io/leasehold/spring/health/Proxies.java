package io.leasehold.spring.health;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Implements Spring Boot's health interfaces, whose package depends on its version. */
final class Proxies {

    private Proxies() {}

    /** Creates a proxy that passes calls of abstract methods to the function. The proxy equals only itself. */
    @SuppressWarnings("ReferenceEquality")
    static <T> T implement(Class<T> type, BiFunction<Method, Object[], @Nullable Object> function) {
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> "Leasehold's " + type.getSimpleName();
            default ->
                method.isDefault()
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : function.apply(method, arguments);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
