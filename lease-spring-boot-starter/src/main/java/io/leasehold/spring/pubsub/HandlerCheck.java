package io.leasehold.spring.pubsub;

import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.MethodCalls.Call;
import io.leasehold.spring.internal.setup.MethodCalls.Use;
import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ClassUtils;

/**
 * Refuses a handler that is known to return before its work is done, because its messages would be acknowledged unhandled. That is
 * a handler that discards a reactive result, or one that does nothing but start asynchronous work. A handler that stores a message
 * and then sends a notification in the background is healthy.
 */
final class HandlerCheck {
    /** Classes whose methods only log, or read and convert a message. */
    private static final Pattern INCIDENTAL =
            Pattern.compile("java\\.(lang|time|math)\\.\\w+|java\\.util\\.(Objects|UUID)"
                    + "|java\\.io\\.PrintStream|kotlin\\.jvm\\.internal\\..*|com\\.google\\.(protobuf|pubsub)\\..*");

    private static final int DEPTH = 3;

    private final ApplicationContext context;
    private final String application;

    private HandlerCheck(ApplicationContext context, String application) {
        this.context = context;
        this.application = application;
    }

    static void check(Object handler, String container, ApplicationContext context) {
        HandlerCheck check = new HandlerCheck(context, MethodCalls.rootPackageOf(handler.getClass()));
        Optional<Call> found = MethodCalls.targetOf(handler)
                .or(() -> ownMethodOf(handler.getClass()))
                .flatMap(target -> check.unfinished(target, Object.class, DEPTH));
        if (found.isPresent()) {
            Call call = found.get();
            throw new LeaseConfigurationException(
                    "The handler of the PubSubListenerContainer '" + container + "' doesn't wait for "
                            + call.owner().getSimpleName() + "." + call.method().getName() + ". Its messages would be"
                            + (isLazy(call)
                                    ? " acknowledged and never handled, because nothing subscribes to the result."
                                    : " acknowledged before they are handled, so each one that fails would be lost."),
                    check.remedy(call));
        }
    }

    /** Kotlin compiles such a lambda to a class. */
    private static Optional<Call> ownMethodOf(Class<?> type) {
        return Stream.of(type.getDeclaredMethods())
                .filter(method -> method.getName().equals("acceptWithException") && !method.isBridge())
                .map(method -> new Call(type, method, Use.STATEMENT))
                .findFirst();
    }

    /** The call that leaves the work of this statement unfinished. */
    private Optional<Call> unfinished(Call statement, Class<?> caller, int depth) {
        if (isLate(statement, caller)) {
            return worksFirst(statement, caller) ? Optional.empty() : Optional.of(statement);
        }
        Method method = statement.method();
        Class<?> owner = method.getDeclaringClass();
        List<Call> calls = depth == 0 ? List.of() : workIn(method);
        List<Call> statements =
                calls.stream().filter(call -> call.use() == Use.STATEMENT).toList();
        // A transaction can wait for the method's futures, as Kafka's does.
        boolean mayWait = Stream.of(method, owner)
                .flatMap(element -> Stream.of(element.getAnnotations()))
                .anyMatch(each -> each.annotationType().getSimpleName().equals("Transactional"));
        boolean onlyStartsWork = !mayWait && calls.stream().allMatch(call -> isLate(call, owner) || isConversion(call));
        return statements.stream()
                .filter(call -> isLazy(call) || onlyStartsWork || (calls.size() == 1 && !mayWait))
                .flatMap(call -> unfinished(call, owner, depth - 1).stream())
                .findFirst();
    }

    /** Only a static or a record's method counts. Any other could store the message in a field, or be overridden. */
    private boolean isConversion(Call call) {
        return call.use() == Use.RESULT
                && (Modifier.isStatic(call.method().getModifiers())
                        || call.owner().isRecord())
                && onlyConverts(call.method(), DEPTH);
    }

    /** Whether the application's method, with all that it calls, only builds an object. */
    private boolean onlyConverts(Method method, int depth) {
        Class<?> owner = method.getDeclaringClass();
        return depth > 0
                && !Modifier.isAbstract(method.getModifiers())
                && MethodCalls.rootPackageOf(owner).equals(application)
                && MethodCalls.in(method).stream().noneMatch(call -> call.use() == Use.FUNCTION)
                && workIn(method).stream().allMatch(call -> onlyConverts(call.method(), depth - 1));
    }

    /** Whether the application's method does some work, and returns only the future of what follows. */
    private boolean worksFirst(Call call, Class<?> caller) {
        Class<?> owner = call.method().getDeclaringClass();
        return isFuture(call)
                && !isAsync(call, caller)
                && MethodCalls.rootPackageOf(owner).equals(application)
                && workIn(call.method()).stream().anyMatch(each -> each.use() == Use.STATEMENT && !isLate(each, owner));
    }

    /** A function that is passed to {@code forEach} counts as a statement. */
    private List<Call> workIn(Method method) {
        List<Call> all = new ArrayList<>(MethodCalls.in(method));
        for (int index = all.size() - 1; index > 0; index--) {
            Call function = all.get(index - 1);
            if (function.use() == Use.FUNCTION
                    && all.get(index).method().getName().equals("forEach")) {
                all.set(index, new Call(function.owner(), function.method(), Use.STATEMENT));
            }
        }
        return all.stream()
                .filter(call -> call.use() != Use.FUNCTION)
                .filter(call -> isLate(call, method.getDeclaringClass()) || !isIncidental(call))
                .toList();
    }

    private static boolean isIncidental(Call call) {
        Class<?> owner = call.owner();
        return (INCIDENTAL.matcher(owner.getName()).matches() && !owner.isInterface() && owner != Thread.class)
                || owner.getSimpleName().matches("Log|Logger")
                || (owner.isRecord()
                        && Stream.of(owner.getRecordComponents())
                                .anyMatch(component -> component.getAccessor().equals(call.method())))
                || (call.method().getParameterCount() == 0
                        && call.use() == Use.RESULT
                        && call.method().getName().matches("get[A-Z]\\w*"));
    }

    private boolean isLate(Call call, Class<?> caller) {
        return isLazy(call) || isFuture(call) || isSubscription(call) || isTask(call) || isAsync(call, caller);
    }

    /** Not every Publisher is lazy: a query of jOOQ is one, and its builder's methods return it. */
    private static boolean isLazy(Call call) {
        Class<?> type = call.method().getReturnType();
        ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(type);
        return adapter != null
                && adapter.getReactiveType() == type
                && adapter.getDescriptor().isDeferred();
    }

    private static boolean isFuture(Call call) {
        Class<?> type = call.method().getReturnType();
        // Netty's futures return themselves after they have waited.
        return (Future.class.isAssignableFrom(type) || CompletionStage.class.isAssignableFrom(type))
                && !(call.owner().isAssignableFrom(type)
                        && call.method().getName().matches("(sync|await).*"));
    }

    private static boolean isSubscription(Call call) {
        return call.method().getReturnType().getName().equals("reactor.core.Disposable");
    }

    private static boolean isTask(Call call) {
        return Executor.class.isAssignableFrom(call.owner())
                && call.method().getName().equals("execute");
    }

    /** The annotation has an effect only with {@code @EnableAsync}, and only on a call from outside the bean. */
    private boolean isAsync(Call call, Class<?> caller) {
        if (call.owner() == caller
                || !context.containsLocalBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
                || !(context.getAutowireCapableBeanFactory() instanceof ConfigurableListableBeanFactory beans)) {
            return false;
        }
        String[] names = beans.getBeanNamesForType(call.owner(), false, false);
        return names.length > 0
                && Stream.of(names)
                        .allMatch(name -> isAsync(call.method(), AutoProxyUtils.determineTargetClass(beans, name)));
    }

    private static boolean isAsync(Method method, @Nullable Class<?> type) {
        return type != null
                && (AnnotatedElementUtils.hasAnnotation(type, Async.class)
                        || AnnotatedElementUtils.hasAnnotation(
                                ClassUtils.getMostSpecificMethod(method, type), Async.class));
    }

    private String remedy(Call call) {
        if (isLazy(call) || isSubscription(call)) {
            return "Block on the result" + (isLazy(call) ? "" : " instead of subscribing")
                    + ", as in order -> repository.save(order).block(), or .blockLast() for a Flux.";
        }
        String threads = " For more parallel calls, raise spring.cloud.gcp.pubsub.subscriber.executor-threads.";
        if (isFuture(call)) {
            return "Wait for the future, as in order -> service.process(order).join(), or .get()." + threads;
        }
        return (isTask(call) ? "Do the work in the handler." : "Remove @Async, or call a method without it.") + threads;
    }
}
