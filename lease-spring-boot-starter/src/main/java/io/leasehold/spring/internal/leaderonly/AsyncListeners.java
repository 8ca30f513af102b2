package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.scheduling.config.TaskManagementConfigUtils;

/** Refuses listeners whose work continues after their container has stopped, because the leader can't wait for it. */
record AsyncListeners(BeanFactory beans) {
    private static final String HARM =
            ". A hand-over can't wait for that work, so a message can be lost, or be handled by two instances at once.";
    private static final String ACKNOWLEDGE =
            " If the acknowledge mode is MANUAL, the listener then has to acknowledge each message itself.";

    /** @param annotated the {@code @LeaderOnly} methods with the container's id, for a container that hides its methods */
    List<LeaseConfigurationException> problemsOf(
            String name, @Nullable ListenerOwner owner, List<ListenerCall> annotated) {
        String listener = "The listener '" + name + "' follows a lease, and ";
        List<ListenerCall> calls = owner == null ? List.of() : ListenerCall.allOf(owner);
        List<LeaseConfigurationException> problems = Stream.concat(
                        calls.stream(),
                        annotated.stream()
                                .filter(hidden -> calls.stream()
                                        .noneMatch(call -> call.method().equals(hidden.method()))))
                .flatMap(call -> problemOf(listener, call))
                .toList();
        return problems.isEmpty() && owner != null && owner.repliesLater()
                ? List.of(new LeaseConfigurationException(
                        listener + "replies asynchronously" + HARM,
                        "Finish the work before the listener returns. Then it mustn't return a future, and its"
                                + " isAsyncReplies() has to be false." + ACKNOWLEDGE))
                : problems;
    }

    private Stream<LeaseConfigurationException> problemOf(String listener, ListenerCall call) {
        if (call.isAwaited()
                && CompletionStage.class.isAssignableFrom(call.method().getReturnType())) {
            return Stream.empty();
        }
        LeaderOnlyMethod method = new LeaderOnlyMethod(call.type(), call.method());
        String subject = listener + "its method " + method.shortName();
        String remedy = LateResults.remedy(call.method());
        // The leader waits for the queued calls of an advised method, unless AspectJ queues them behind the advice.
        if ((hasAsyncProxy(call) && !method.isAdvised()) || (method.isAsync() && weavesAsync())) {
            return Stream.of(new LeaseConfigurationException(
                    subject + " is @Async" + HARM,
                    "Remove @Async, and finish the work before the method returns. To handle messages in parallel, raise"
                            + " the container's concurrency."));
        }
        return remedy == null
                ? Stream.empty()
                : Stream.of(new LeaseConfigurationException(
                        subject + " " + LateResults.describe(call.method()) + HARM,
                        remedy + " If the result is a reply, return its value instead." + ACKNOWLEDGE));
    }

    /** The annotation alone has no effect without {@code @EnableAsync}, or if the container calls the bean behind its proxy. */
    private static boolean hasAsyncProxy(ListenerCall call) {
        return call.layers()
                .flatMap(layer -> layer instanceof Advised proxy ? Stream.of(proxy.getAdvisors()) : Stream.empty())
                .anyMatch(advisor -> advisor instanceof AsyncAnnotationAdvisor async
                        && async.getPointcut().getMethodMatcher().matches(call.method(), call.type()));
    }

    private boolean weavesAsync() {
        return beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME);
    }
}
