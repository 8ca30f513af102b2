package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.setup.MethodCalls;
import io.leasehold.spring.internal.setup.MethodCalls.Call;
import io.leasehold.spring.internal.setup.MethodCalls.Use;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * Recognizes a request on another thread. The thread runs a lambda or a method reference that a handler method has passed to the
 * {@code Mono} or the future of its response. Any other function may belong to a timer or a loop. Thread-safe.
 */
final class RequestFunctions {
    private static final String LAMBDA = "$$Lambda";
    private static final String MAPPING = "org.springframework.web.bind.annotation.RequestMapping";
    private static final String FUNCTIONAL_REQUEST = "org.springframework.web.reactive.function.server.ServerRequest";
    private static final Set<String> STREAMS = Set.of("org.reactivestreams.Publisher", "reactor.core.publisher.Flux");

    /** A {@code Flux} may be an endless response, which an exception would end. */
    private static final Set<String> RESPONSES = Set.of(
            "java.util.concurrent.CompletableFuture",
            "java.util.concurrent.CompletionStage",
            "reactor.core.publisher.Mono");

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
        return type.contains(LAMBDA) && !isLibrary(type);
    }

    private static boolean isLibrary(String type) {
        return LIBRARIES.stream().anyMatch(type::startsWith);
    }

    /** Omits a method to which the class also refers for another purpose. */
    private static Set<String> targetsOf(Class<?> lambda) {
        try {
            String name = lambda.getName().substring(0, lambda.getName().indexOf(LAMBDA));
            Set<String> ofResponses = new HashSet<>();
            Set<String> ofOthers = new HashSet<>();
            for (Method method :
                    ClassUtils.forName(name, lambda.getClassLoader()).getDeclaredMethods()) {
                if (!method.isSynthetic()) {
                    sortFunctions(method, respondsLater(method), ofResponses, ofOthers);
                }
            }
            ofResponses.removeAll(ofOthers);
            return ofResponses;
        } catch (ClassNotFoundException | LinkageError unloadable) {
            // The class needs a missing library.
            return Set.of();
        }
    }

    /** A function belongs to the response if the next call is an operator whose result is used. */
    private static void sortFunctions(Method method, boolean responds, Set<String> ofResponses, Set<String> ofOthers) {
        List<Call> calls = MethodCalls.in(method);
        boolean onlyResponds = responds && calls.stream().noneMatch(RequestFunctions::mayStartOtherWork);
        for (int index = 0; index < calls.size(); index++) {
            Call function = calls.get(index);
            if (function.use() == Use.FUNCTION) {
                boolean belongs = onlyResponds
                        && calls.stream()
                                .skip(index)
                                .filter(call -> call.use() != Use.FUNCTION)
                                .limit(1)
                                .anyMatch(next -> next.use() == Use.RESULT && isChain(next.owner()));
                (belongs ? ofResponses : ofOthers).add(function.method().getName());
                if (function.method().isSynthetic()) {
                    sortFunctions(function.method(), belongs, ofResponses, ofOthers);
                }
            }
        }
    }

    /** It subscribes, discards a chain, or passes one to the application. */
    private static boolean mayStartOtherWork(Call call) {
        return isChain(call.owner())
                ? call.use() == Use.STATEMENT || call.method().getName().equals("subscribe")
                : call.use() != Use.FUNCTION
                        && !isLibrary(call.owner().getName())
                        && Stream.of(call.method().getParameterTypes()).anyMatch(RequestFunctions::isChain);
    }

    private static boolean isChain(Class<?> type) {
        return RESPONSES.contains(type.getName()) || STREAMS.contains(type.getName());
    }

    private static boolean respondsLater(Method method) {
        return RESPONSES.contains(method.getReturnType().getName())
                && (MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
                                .isPresent(MAPPING)
                        || Stream.of(method.getParameterTypes())
                                .anyMatch(type -> type.getName().equals(FUNCTIONAL_REQUEST)));
    }
}
