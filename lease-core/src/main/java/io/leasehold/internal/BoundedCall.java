package io.leasehold.internal;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the total wait for a call to a server. The timeouts of client libraries aren't enough: some end with the
 * response's headers, and others restart with each chunk.
 */
public final class BoundedCall {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedCall.class);

    private BoundedCall() {}

    /**
     * Runs a call on another thread, and waits for it. An abandoned call continues until the library returns.
     *
     * @param <T> the type of the result
     * @param call the call. An interrupt of the caller reaches it only through {@code giveUp}
     * @param limit the longest time to wait
     * @param giveUp tries to end an abandoned call. It runs on a third thread, and may block
     * @return the result
     * @throws TimeoutException if the call hasn't returned within the limit
     * @throws InterruptedException if the caller is interrupted. If it already was on entry, the call isn't started
     * @throws ExecutionException if the call has thrown an exception
     */
    public static <T extends @Nullable Object> T run(Callable<T> call, Duration limit, Consumer<Future<T>> giveUp)
            throws TimeoutException, InterruptedException, ExecutionException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Future<T> answer = Workers.SHARED.submit(call);
        try {
            return answer.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            if (!answer.isDone()) {
                end(answer, giveUp);
            }
        }
    }

    private static <T extends @Nullable Object> void end(Future<T> answer, Consumer<Future<T>> giveUp) {
        try {
            Workers.SHARED.execute(() -> giveUp.accept(answer));
        } catch (OutOfMemoryError e) {
            LOG.error("Can't start a thread to cancel a timed-out or interrupted call; the call keeps running", e);
        }
    }
}
