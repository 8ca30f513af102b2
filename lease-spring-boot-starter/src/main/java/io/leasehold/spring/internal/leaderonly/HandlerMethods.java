package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * The application's methods behind a framework's listeners or message handlers. The adapters have no getters for them, so this
 * class reads their fields, and finds nothing behind an adapter that it doesn't know. Thread-safe once constructed.
 */
final class HandlerMethods {
    private static final List<String> FRAMEWORKS = List.of("org.springframework.", "io.awspring.");
    private static final List<String> BEAN_FIELDS = List.of("bean", "targetObject");

    /** The fields of the brokers' listener adapters, and of Spring Integration's handlers. */
    private static final Set<String> DELEGATE_FIELDS = with(
            ListenerCall.FIELDS,
            "handlerMessageMethods",
            "handlerMethods",
            "messageProcessor",
            "processor",
            "selector",
            "target",
            "transformer");

    private static final Set<String> CALLBACKS =
            with(ListenerCall.CALLBACKS, "accept", "apply", "handle", "handleMessage", "transform");

    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<LeaderOnlyMethod> methods = new LinkedHashSet<>();
    private final List<Object> lambdas = new ArrayList<>();

    HandlerMethods(Collection<?> handlers) {
        visit(handlers, null);
    }

    private static Set<String> with(Set<String> names, String... more) {
        return Stream.concat(names.stream(), Stream.of(more)).collect(Collectors.toCollection(TreeSet::new));
    }

    /** The methods that are called directly. */
    Set<LeaderOnlyMethod> methods() {
        return methods;
    }

    /** Adds the functions that the {@code @Bean} methods of the lambdas, or of the named beans, have created. */
    List<MethodCalls.Call> functions(ConfigurableListableBeanFactory beans, List<String> names) {
        if (lambdas.isEmpty()) {
            return List.of();
        }
        Stream<String> own = Stream.of(beans.getSingletonNames())
                .filter(name -> lambdas.stream().anyMatch(lambda -> lambda.equals(beans.getSingleton(name))));
        return Stream.concat(own, names.stream())
                .filter(beans::containsBeanDefinition)
                .flatMap(name -> beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                        ? Stream.ofNullable(definition.getResolvedFactoryMethod())
                        : Stream.empty())
                .flatMap(factory -> MethodCalls.in(factory).stream())
                .filter(call -> call.use() == MethodCalls.Use.FUNCTION)
                .toList();
    }

    /** @param bean the object whose methods the adapters on the way call */
    private void visit(@Nullable Object found, @Nullable Object bean) {
        if (found == null || !visited.add(found)) {
            return;
        }
        Object target = AopProxyUtils.getSingletonTarget(found);
        if (target != null) {
            visit(target, bean);
        } else if (found instanceof Collection<?> several) {
            several.forEach(each -> visit(each, bean));
        } else if (found instanceof Map<?, ?> several) {
            visit(several.values(), bean);
        } else if (FRAMEWORKS.stream().anyMatch(found.getClass().getName()::startsWith)) {
            visitAdapter(found, bean);
        } else {
            addListener(found, CALLBACKS);
        }
    }

    private void visitAdapter(Object adapter, @Nullable Object outerBean) {
        Object bean = BEAN_FIELDS.stream()
                .flatMap(name -> Stream.ofNullable(PrivateFields.read(adapter, name)))
                .findFirst()
                .orElse(outerBean);
        Object delegate = PrivateFields.read(adapter, "delegate");
        if (bean != null && isLambda(bean)) {
            addListener(bean, CALLBACKS);
        } else if (bean != null && PrivateFields.read(adapter, "method") instanceof Method method) {
            add(bean, method);
        } else if (delegate != null && PrivateFields.read(adapter, "defaultListenerMethod") instanceof String name) {
            addListener(delegate, Set.of(name, "onMessage"));
        } else {
            DELEGATE_FIELDS.forEach(name -> visit(PrivateFields.read(adapter, name), bean));
        }
    }

    private void addListener(Object listener, Set<String> names) {
        if (!isLambda(listener)) {
            Stream.of(AopUtils.getTargetClass(listener).getMethods())
                    .filter(method -> names.contains(method.getName()) && !method.isBridge())
                    .forEach(method -> add(listener, method));
            return;
        }
        if (listener.getClass().getDeclaredFields().length > 0) {
            lambdas.add(listener);
        }
    }

    private static boolean isLambda(Object object) {
        return object.getClass().isSynthetic();
    }

    private void add(Object bean, Method method) {
        methods.add(LeaderOnlyMethod.called(AopUtils.getTargetClass(bean), method));
    }
}
