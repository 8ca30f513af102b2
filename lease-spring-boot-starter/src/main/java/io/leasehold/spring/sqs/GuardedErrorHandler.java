package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.TaskExecutorAware;
import io.awspring.cloud.sqs.listener.errorhandler.AsyncErrorHandler;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.springframework.core.task.TaskExecutor;
import org.springframework.messaging.Message;

/**
 * Keeps refused messages from the application's error handler. The container deletes a message if that handler returns.
 */
record GuardedErrorHandler<T>(AsyncErrorHandler<T> handler) implements AsyncErrorHandler<T>, TaskExecutorAware {

    @Override
    public CompletableFuture<Void> handle(Message<T> message, Throwable failure) {
        return Causes.include(failure, Refusal.class)
                ? CompletableFuture.failedFuture(failure)
                : handler.handle(message, failure);
    }

    @Override
    public CompletableFuture<Void> handle(Collection<Message<T>> messages, Throwable failure) {
        return Causes.include(failure, Refusal.class)
                ? CompletableFuture.failedFuture(failure)
                : handler.handle(messages, failure);
    }

    @Override
    public void setTaskExecutor(TaskExecutor taskExecutor) {
        if (handler instanceof TaskExecutorAware aware) {
            aware.setTaskExecutor(taskExecutor);
        }
    }

    /** Distinguishes the guard's refusal from a listener's exception about another lease. */
    static final class Refusal extends NotHolderException {
        private static final long serialVersionUID = 1L;

        Refusal(NotHolderException refused) {
            super(String.valueOf(refused.getMessage()));
        }
    }
}
