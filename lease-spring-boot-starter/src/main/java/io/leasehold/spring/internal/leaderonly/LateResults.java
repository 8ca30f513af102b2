package io.leasehold.spring.internal.leaderonly;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapterRegistry;

/** Recognizes methods whose work continues after they have returned, without depending on Reactor or Kotlin. */
final class LateResults {
    private static final String OTHER_THREADS =
            " Only the calling thread is fenced. In withContext or async, call a bean whose method has @LeaderOnly too.";

    private LateResults() {}

    /** Kotlin compiles a suspend function to a method with this last parameter. */
    private static boolean isSuspending(Method method) {
        Class<?>[] parameters = method.getParameterTypes();
        return parameters.length > 0
                && parameters[parameters.length - 1].getName().equals("kotlin.coroutines.Continuation");
    }

    /** What a method with a {@link #remedy} is, or what it returns. */
    static String describe(Method method) {
        return isSuspending(method)
                ? "is a suspend function"
                : "returns " + method.getReturnType().getSimpleName();
    }

    /** How the method can finish its work before it returns. Null if it does that already, as far as its signature shows. */
    static @Nullable String remedy(Method method) {
        if (isSuspending(method)) {
            return "Remove the modifier suspend, and wrap the body: fun " + method.getName()
                    + "(...) { runBlocking { ... } }." + OTHER_THREADS;
        }
        Class<?> type = method.getReturnType();
        if (type == void.class || type == Optional.class) {
            return null;
        }
        String waiting = waitingFor(type);
        return waiting == null
                ? null
                : "Make it return void, and wait for the result in the method" + waiting + "."
                        + (isOfCoroutines(type) ? OTHER_THREADS : "");
    }

    private static boolean isOfCoroutines(Class<?> type) {
        return type.getName().startsWith("kotlinx.coroutines.");
    }

    private static @Nullable String waitingFor(Class<?> type) {
        if (isOfCoroutines(type)) {
            return ", within runBlocking { ... }";
        } else if (type.getName().equals("reactor.core.publisher.Mono")) {
            return ", with .block()";
        } else if (type.getName().equals("reactor.core.publisher.Flux")) {
            return ", with .blockLast()";
        } else if (CompletableFuture.class.isAssignableFrom(type)) {
            return ", with .join()";
        } else if (CompletionStage.class.isAssignableFrom(type)) {
            return ", with .toCompletableFuture().join()";
        } else if (Future.class.isAssignableFrom(type)) {
            return ", with .get()";
        }
        boolean isReactive = Flow.Publisher.class.isAssignableFrom(type)
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
        return isReactive ? ", with a blocking operator such as Reactor's .blockLast()" : null;
    }
}
