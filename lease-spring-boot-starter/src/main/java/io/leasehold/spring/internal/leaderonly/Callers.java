package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.listener.Receiver;
import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Tells from the stack whether the return of a call answers an HTTP request, or acknowledges a message that no other instance
 * gets. Any other caller is left alone, because an exception would end a start, a loop or a timer. Thread-safe.
 *
 * <p>If a standby's listener makes a call that the check at startup has missed, the call throws, and the container
 * follows the lease from then on. That needs a single lease, and a container that has run since the start. The check
 * misses calls through a stored function, an expression or an interface with several beans, and doesn't run in a native
 * image.
 */
final class Callers {
    private static final List<String> REQUESTS = List.of(
            "jakarta.servlet.http.HttpServlet",
            "org.springframework.web.filter.",
            "org.springframework.web.reactive.function.server.",
            "org.springframework.web.reactive.result.",
            "reactor.netty.http.server.");

    /** This class runs a controller's {@code Callable}, and also the callbacks of a request that has ended. */
    private static final List<String> ASYNC_MANAGER =
            List.of("org.springframework.web.context.request.async.WebAsyncManager");

    private static final List<String> ENDED_REQUEST =
            List.of("org.springframework.web.context.request.async.StandardServletAsyncWebRequest");

    private static final StackWalker WALKER = StackWalker.getInstance(Option.SHOW_HIDDEN_FRAMES);

    /** Event listeners, lifecycle beans and init methods don't answer the request that causes them. */
    private static final List<String> BOUNDARIES = List.of(
            "org.springframework.context.event.",
            "org.springframework.context.support.",
            "org.springframework.beans.factory.");

    /** A receiver, and the application's methods that it calls. */
    record Source(Receiver receiver, HandlerMethods handlers, Receiver.Finder finder) {
        private boolean delivers(List<StackFrame> stack) {
            return hasAny(stack, receiver.frames());
        }

        private boolean hasHandlerOn(List<StackFrame> stack) {
            return stack.stream().anyMatch(handlers::includes);
        }
    }

    private final Map<LeaderOnlyMethod, Boolean> silent = new ConcurrentHashMap<>();
    private volatile List<Receiver.Finder> finders = List.of();
    private volatile List<Source> sources = List.of();

    /** Whether a skipped call looks like a completed one. A job and an event listener are meant to be skipped. */
    static boolean isSkippedSilently(LeaderOnlyMethod annotated) {
        return annotated.method().getReturnType() != Optional.class
                && !annotated.isScheduled()
                && !AnnotatedElementUtils.hasAnnotation(annotated.method(), EventListener.class)
                && !(ApplicationListener.class.isAssignableFrom(annotated.type())
                        && annotated.method().getName().equals("onApplicationEvent"))
                && !ListenerAnnotations.listensToRedisChannel(annotated.method());
    }

    /**
     * Finds the sources once, at the first start. A container that is selected later remains a source, because its running
     * consumers have no guard. Containers that are created later are ignored, because a name doesn't prove that they are shared.
     */
    List<Source> findSources(List<Receiver.Finder> all) {
        if (finders.isEmpty()) {
            sources = all.stream()
                    .flatMap(finder -> finder.receivers()
                            .map(receiver -> new Source(receiver, new HandlerMethods(receiver.handlers()), finder)))
                    .toList();
            finders = all;
        }
        return sources;
    }

    /** Whether this thread would report a skipped call of the method as done. */
    boolean answerFor(LeaderOnlyMethod annotated) {
        if (!silent.computeIfAbsent(annotated, Callers::isSkippedSilently)) {
            return false;
        }
        List<StackFrame> stack = stack();
        List<Source> delivering = delivering(annotated, stack);
        return delivering.isEmpty()
                ? isInRequest(stack)
                : delivering.stream().allMatch(source -> source.receiver.delivery() == Delivery.SHARED);
    }

    private static boolean isInRequest(List<StackFrame> stack) {
        return hasAny(stack, REQUESTS) || (hasAny(stack, ASYNC_MANAGER) && !hasAny(stack, ENDED_REQUEST));
    }

    /** Lets the broker that has called this thread deliver its message, and the later ones, to the leader. */
    void leaveToLeader(LeaderOnlyMethod annotated, RuntimeException refusal) {
        List<StackFrame> stack = stack();
        finders.stream()
                .filter(finder -> hasAny(stack, finder.frames()))
                .forEach(finder -> finder.markForRedelivery(refusal));
        if (answerFor(annotated)) {
            delivering(annotated, stack).stream()
                    .filter(source -> source.receiver.startsByItself() && source.hasHandlerOn(stack))
                    .collect(Collectors.groupingBy(
                            Source::finder, Collectors.mapping(Source::receiver, Collectors.toList())))
                    .forEach(Receiver.Finder::select);
        }
    }

    /** The sources that may have made the call. A method that is a handler itself isn't on the stack yet. */
    private List<Source> delivering(LeaderOnlyMethod annotated, List<StackFrame> stack) {
        List<Source> possible =
                sources.stream().filter(source -> source.delivers(stack)).toList();
        List<Source> certain =
                possible.stream().filter(source -> source.hasHandlerOn(stack)).toList();
        return !certain.isEmpty()
                ? certain
                : possible.stream()
                        .filter(source -> source.handlers.isEmpty()
                                || source.handlers.methods().contains(annotated))
                        .toList();
    }

    private static List<StackFrame> stack() {
        return WALKER.walk((Stream<StackFrame> frames) ->
                frames.takeWhile(frame -> !isIn(frame, BOUNDARIES)).toList());
    }

    private static boolean hasAny(List<StackFrame> stack, List<String> prefixes) {
        return stack.stream().anyMatch(frame -> isIn(frame, prefixes));
    }

    private static boolean isIn(StackFrame frame, List<String> prefixes) {
        // This runs for each frame of each skipped call.
        String type = frame.getClassName();
        for (String prefix : prefixes) {
            if (type.startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }
}
