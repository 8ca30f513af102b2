package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.AbstractMessageListenerContainer;
import io.awspring.cloud.sqs.listener.AsyncMessageListener;
import io.awspring.cloud.sqs.listener.ContainerOptions;
import io.awspring.cloud.sqs.listener.ContainerOptionsBuilder;
import io.awspring.cloud.sqs.listener.MessageListenerContainer;
import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.awspring.cloud.sqs.listener.TaskExecutorAware;
import io.awspring.cloud.sqs.listener.acknowledgement.handler.AcknowledgementMode;
import io.awspring.cloud.sqs.listener.errorhandler.AsyncErrorHandler;
import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.MessageCounts;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.task.TaskExecutor;
import org.springframework.messaging.Message;

/** An SQS container with the guard in front of its listener. A message is in flight until its future has completed. */
final class SqsContainer<T, O extends ContainerOptions<O, B>, B extends ContainerOptionsBuilder<B, O>>
        extends ListenerContainer implements ListenerOwner, SetupCheck {
    private final AbstractMessageListenerContainer<T, O, B> container;
    private final QueuePolls polls = new QueuePolls();
    private boolean configured;
    private volatile boolean stopping;

    private SqsContainer(String name, AbstractMessageListenerContainer<T, O, B> container) {
        super(name, container);
        this.container = container;
    }

    static ListenerContainer of(String name, MessageListenerContainer<?> container) {
        return container instanceof AbstractMessageListenerContainer<?, ?, ?> known
                ? guarded(name, known)
                : new ListenerContainer(name, container);
    }

    private static <T, O extends ContainerOptions<O, B>, B extends ContainerOptionsBuilder<B, O>>
            ListenerContainer guarded(String name, AbstractMessageListenerContainer<T, O, B> container) {
        return new SqsContainer<>(name, container);
    }

    @Override
    public Stream<?> listeners() {
        return Stream.ofNullable(container.getMessageListener())
                .map(listener -> listener instanceof Guarded<?> guarded ? guarded.listener() : listener);
    }

    @Override
    public boolean awaitsFutures() {
        return true;
    }

    @Override
    public void check(SetupProblems problems) {
        if (container.getContainerOptions().getAcknowledgementMode() == AcknowledgementMode.ALWAYS) {
            problems.add(new LeaseConfigurationException(
                    "The listener '" + name() + "' follows a lease, and has SQS's acknowledgement mode ALWAYS."
                            + " It would delete the messages that belong to the next leader.",
                    "Use the mode ON_SUCCESS, which is the default. To keep deleting the messages that fail, give the"
                            + " container an error handler that returns normally."));
        }
    }

    /** Skips a running container, whose options and listener can't be changed. A later call configures it. */
    @Override
    protected void holdBack() {
        if (container.isRunning()) {
            return;
        }
        if (container.isAutoStartup()) {
            container.configure(options -> options.autoStartup(false));
        }
        if (!configured) {
            ContainerOptions<O, B> before = container.getContainerOptions();
            container.configure(options -> StopOptions.apply(
                    name(), before, options, lease().settings().stepDownTimeout(), this::awaitMessages));
            if (container instanceof SqsMessageListenerContainer<?> standard) {
                polls.watch(standard);
            }
            configured = true;
        }
        guardListeners();
    }

    @Override
    public void guardListeners() {
        if (container.isRunning()) {
            return;
        }
        AsyncMessageListener<T> listener = container.getMessageListener();
        if (listener != null && !(listener instanceof Guarded)) {
            container.setAsyncMessageListener(new Guarded<>(this, listener));
        }
        AsyncErrorHandler<T> errorHandler = container.getErrorHandler();
        if (errorHandler != null && !(errorHandler instanceof GuardedErrorHandler)) {
            container.setErrorHandler(new GuardedErrorHandler<>(errorHandler));
        }
    }

    @Override
    protected void start() {
        polls.reset();
        super.start();
    }

    /** An open poll counts too, unless an idle queue would keep it open for a large part of the ttl. */
    @Override
    protected boolean isDisconnected() {
        Duration pollTimeout = container.getContainerOptions().getPollTimeout();
        return polls.isAnyUnanswered(
                pollTimeout.compareTo(lease().settings().ttl().dividedBy(2)) <= 0);
    }

    @Override
    protected void admit(@Nullable Object... arguments) {
        try {
            enter();
        } catch (NotHolderException refused) {
            throw new GuardedErrorHandler.Refusal(refused);
        }
    }

    @Override
    protected void stop(Runnable whenStopped) {
        stopping = true;
        try {
            container.stop();
        } finally {
            stopping = false;
        }
        awaitQuiet();
        whenStopped.run();
    }

    /** Waits only if the starter is stopping the container, because the lease's timeouts don't limit other stops. */
    private boolean awaitMessages() {
        boolean waits = stopping && inFlight() > 0;
        if (waits) {
            awaitQuiet();
        }
        return waits;
    }

    /** Guards the application's listener. A refused message counts as failed, and isn't acknowledged. */
    private record Guarded<T>(SqsContainer<T, ?, ?> container, AsyncMessageListener<T> listener)
            implements AsyncMessageListener<T>, TaskExecutorAware {

        @Override
        public CompletableFuture<Void> onMessage(Message<T> message) {
            return handle(() -> listener.onMessage(message));
        }

        @Override
        public CompletableFuture<Void> onMessage(Collection<Message<T>> messages) {
            return handle(() -> listener.onMessage(messages));
        }

        @Override
        public void setTaskExecutor(TaskExecutor taskExecutor) {
            if (listener instanceof TaskExecutorAware aware) {
                aware.setTaskExecutor(task -> taskExecutor.execute(ListenerContainer.partOfWork(task)));
            }
        }

        private CompletableFuture<Void> handle(Supplier<CompletableFuture<Void>> handling) {
            try {
                container.admit();
            } catch (NotHolderException e) {
                return CompletableFuture.failedFuture(e);
            }
            try {
                MessageCounts counts = ContainerAdapter.countsOf(container);
                return container.awaitAsWell(call(handling)
                        .thenRun(LeaderContext.current()::requireComplete)
                        .thenRun(counts::countHandled)
                        .exceptionallyCompose(failure -> {
                            container.refuseIfTermEnded(failure);
                            counts.countFailed();
                            return CompletableFuture.failedFuture(failure);
                        }));
            } finally {
                container.leave();
            }
        }

        private static CompletableFuture<Void> call(Supplier<CompletableFuture<Void>> handling) {
            try {
                return Objects.requireNonNull(handling.get(), "The listener has returned no future");
            } catch (Throwable e) {
                // A failed future reaches the container's normal error handling.
                return CompletableFuture.failedFuture(e);
            }
        }
    }
}
