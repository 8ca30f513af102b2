package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.FifoSqsComponentFactory;
import io.awspring.cloud.sqs.listener.SqsContainerOptions;
import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.awspring.cloud.sqs.listener.StandardSqsComponentFactory;
import io.awspring.cloud.sqs.listener.source.FifoSqsMessageSource;
import io.awspring.cloud.sqs.listener.source.MessageSource;
import io.awspring.cloud.sqs.listener.source.StandardSqsMessageSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import software.amazon.awssdk.services.sqs.model.Message;

/** The outcome of a container's polls, which the container only logs. Thread-safe. */
final class QueuePolls {
    private final Map<String, Outcomes> queues = new ConcurrentHashMap<>();

    /** Leaves a container alone if the application may have replaced its components. */
    <T> void watch(SqsMessageListenerContainer<T> container) {
        if (container.getClass() == SqsMessageListenerContainer.class
                && container.getContainerComponentFactories().isEmpty()) {
            container.setComponentFactories(List.of(new FifoComponents<>(), new StandardComponents<>()));
        }
    }

    void reset() {
        queues.clear();
    }

    /**
     * Whether a queue has answered no poll since the previous call, and its last poll has failed.
     *
     * @param orIsOpen whether an open poll counts as a failed one
     */
    boolean isAnyUnanswered(boolean orIsOpen) {
        boolean any = false;
        for (Outcomes queue : queues.values()) {
            any |= queue.isUnanswered(orIsOpen);
        }
        return any;
    }

    /** Returns the same future, because a stop cancels it. */
    private <R> CompletableFuture<R> record(String queue, CompletableFuture<R> poll) {
        Outcomes outcomes = queues.computeIfAbsent(queue, name -> new Outcomes());
        outcomes.begun();
        CompletableFuture<R> unused = poll.whenComplete((messages, failure) -> outcomes.ended(failure == null));
        return poll;
    }

    private static final class Outcomes {
        private int open;
        private boolean answered;
        private boolean failed;

        synchronized void begun() {
            open++;
        }

        synchronized void ended(boolean successfully) {
            open--;
            answered |= successfully;
            failed = !successfully;
        }

        synchronized boolean isUnanswered(boolean orIsOpen) {
            boolean unanswered = !answered && (failed || (orIsOpen && open > 0));
            answered = false;
            return unanswered;
        }
    }

    private final class StandardComponents<T> extends StandardSqsComponentFactory<T> {
        @Override
        public MessageSource<T> createMessageSource(SqsContainerOptions options) {
            return new StandardSource<>();
        }
    }

    private final class FifoComponents<T> extends FifoSqsComponentFactory<T> {
        @Override
        public MessageSource<T> createMessageSource(SqsContainerOptions options) {
            return new FifoSource<>();
        }
    }

    private final class StandardSource<T> extends StandardSqsMessageSource<T> {
        @Override
        protected CompletableFuture<Collection<Message>> doPollForMessages(int count) {
            return record(getPollingEndpointName(), super.doPollForMessages(count));
        }
    }

    private final class FifoSource<T> extends FifoSqsMessageSource<T> {
        @Override
        protected CompletableFuture<Collection<Message>> doPollForMessages(int count) {
            return record(getPollingEndpointName(), super.doPollForMessages(count));
        }
    }
}
