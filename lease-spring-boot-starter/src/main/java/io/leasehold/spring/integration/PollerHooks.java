package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.aopalliance.aop.Advice;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.task.SyncTaskExecutor;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;
import org.springframework.integration.util.ErrorHandlingTaskExecutor;

/** Reaches the private parts of a poller. */
record PollerHooks(AbstractPollingEndpoint poller) {
    private static final String EXECUTOR = "taskExecutor";

    /**
     * Passes each whole poll to the runner. Unless the poller has an executor of its own, a poll is skipped while another
     * one runs. Polls from before this call don't count, because one that hangs would block all later terms.
     */
    void aroundPolls(Consumer<Runnable> runner) {
        PrivateFields.check(poller);
        // The executor's setter would make the poller count as asynchronous.
        var fields = new DirectFieldAccessor(poller);
        Executor current = (Executor) Objects.requireNonNull(fields.getPropertyValue(EXECUTOR));
        Executor executor = current instanceof AroundPolls installed ? installed.executor() : current;
        var permits = new Semaphore(isSynchronous(executor) ? 1 : Integer.MAX_VALUE);
        fields.setPropertyValue(EXECUTOR, new AroundPolls(runner, executor, permits));
    }

    private static boolean isSynchronous(Executor executor) {
        return executor instanceof SyncTaskExecutor
                || (executor instanceof ErrorHandlingTaskExecutor wrapper && wrapper.isSyncExecutor());
    }

    List<Advice> adviceChain() {
        return new DirectFieldAccessor(poller).getPropertyValue("adviceChain") instanceof Collection<?> chain
                ? chain.stream().map(Advice.class::cast).toList()
                : List.of();
    }

    /** Adds the innermost advice around each receive and its message. It applies from the poller's next start. */
    void aroundMessages(Advice advice) {
        List<Advice> chain = new ArrayList<>(adviceChain());
        chain.remove(advice);
        chain.add(advice);
        poller.setAdviceChain(chain);
    }

    /** With virtual threads, Spring's scheduler fires a trigger again without waiting for the previous poll. */
    private record AroundPolls(Consumer<Runnable> runner, Executor executor, Semaphore permits) implements Executor {
        @Override
        public void execute(Runnable poll) {
            if (permits.tryAcquire()) {
                try {
                    executor.execute(() -> runner.accept(poll));
                } finally {
                    permits.release();
                }
            }
        }
    }
}
