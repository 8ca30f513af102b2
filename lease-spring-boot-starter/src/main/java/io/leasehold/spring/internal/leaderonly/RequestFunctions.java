package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.MethodCalls.Call;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Recognizes a request on another thread. The thread runs a lambda or a method reference of a handler method whose response comes
 * later, such as a {@code Mono} on one of Reactor's schedulers. Thread-safe.
 */
final class RequestFunctions {
    private static final String LAMBDA = "$$Lambda";
    private static final String MAPPING = "org.springframework.web.bind.annotation.RequestMapping";
    private static final String FUNCTIONAL_REQUEST = "org.springframework.web.reactive.function.server.ServerRequest";
    private static final Set<String> LATER_RESPONSES = Set.of(
            "java.util.concurrent.CompletableFuture",
            "java.util.concurrent.CompletionStage",
            "org.springframework.web.context.request.async.DeferredResult",
            "reactor.core.publisher.Flux",
            "reactor.core.publisher.Mono");

    /** An exception would end the timer that such a handler starts. */
    private static final Set<String> TIMERS = Set.of("interval", "scheduleAtFixedRate", "scheduleWithFixedDelay");

    private static final List<String> LIBRARIES = List.of("java.", "jdk.", "org.springframework.", "reactor.");

    /** For the class of a lambda, the names of the methods that it runs if a handler has created it. */
    private final Map<Class<?>, Set<String>> targets = new ConcurrentHashMap<>();

    /** @param stack with hidden frames, which alone show where a method reference was written */
    boolean areOn(List<StackFrame> stack) {
        return IntStream.range(1, stack.size())
                .anyMatch(index -> isApplicationsLambda(stack.get(index).getClassName())
                        && targets.computeIfAbsent(stack.get(index).getDeclaringClass(), RequestFunctions::targetsOf)
                                .contains(stack.get(index - 1).getMethodName()));
    }

    private static boolean isApplicationsLambda(String type) {
        return type.contains(LAMBDA) && LIBRARIES.stream().noneMatch(type::startsWith);
    }

    /** Methods of the class that aren't handlers may refer to the same method. Such a reference is left alone. */
    private static Set<String> targetsOf(Class<?> lambda) {
        try {
            String name = lambda.getName().substring(0, lambda.getName().indexOf(LAMBDA));
            Map<Boolean, Set<String>> byHandlers = Stream.of(
                            ClassUtils.forName(name, lambda.getClassLoader()).getDeclaredMethods())
                    .filter(method -> !method.isSynthetic())
                    .collect(Collectors.partitioningBy(
                            RequestFunctions::respondsLater,
                            Collectors.flatMapping(RequestFunctions::targetsIn, Collectors.toSet())));
            Set<String> ofOthers = byHandlers.getOrDefault(false, Set.of());
            return byHandlers.getOrDefault(true, Set.of()).stream()
                    .filter(target -> !ofOthers.contains(target))
                    .collect(Collectors.toSet());
        } catch (ClassNotFoundException | LinkageError unloadable) {
            // The class needs a missing library.
            return Set.of();
        }
    }

    private static boolean respondsLater(Method method) {
        return LATER_RESPONSES.contains(method.getReturnType().getName())
                && (MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
                                .isPresent(MAPPING)
                        || Stream.of(method.getParameterTypes())
                                .anyMatch(type -> type.getName().equals(FUNCTIONAL_REQUEST)))
                && callsIn(method)
                        .noneMatch(call -> TIMERS.contains(call.method().getName()));
    }

    private static Stream<String> targetsIn(Method method) {
        return callsIn(method)
                .filter(call -> call.use() == MethodCalls.Use.FUNCTION)
                .map(call -> call.method().getName());
    }

    /** Includes the calls in the method's lambdas. */
    private static Stream<Call> callsIn(Method method) {
        return MethodCalls.in(method).stream()
                .flatMap(call ->
                        call.use() == MethodCalls.Use.FUNCTION && call.method().isSynthetic()
                                ? Stream.concat(Stream.of(call), callsIn(call.method()))
                                : Stream.of(call));
    }
}
