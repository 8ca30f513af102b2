package io.leasehold.spring.internal.job;

import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** Calls a running job on another thread. The lease's clock must be stopped. */
@NullMarked
public final class WaitingCall {
    private WaitingCall() {}

    /** Ends the call's first wait. Returns once the call has ended or has begun its long wait. */
    public static Future<Boolean> afterFirstSecond(ApplicationContext context, Runnable call) {
        FutureTask<Boolean> result = new FutureTask<>(call, true);
        Thread thread = new Thread(result);
        thread.start();
        endFirstSecond(context, thread);
        return result;
    }

    /** The same for a call that a container makes on its own thread. */
    public static void endFirstSecond(ApplicationContext context, Thread thread) {
        Object first = await().until(() -> waitOf(thread), Objects::nonNull);
        context.getBean(TestClock.class).advance(Duration.ofSeconds(1));
        await().until(() -> !thread.isAlive() || !first.equals(Objects.requireNonNullElse(waitOf(thread), first)));
    }

    /** Identifies the thread's current wait for a future. */
    private static @Nullable Object waitOf(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return blocker instanceof CompletableFuture.AsynchronousCompletionTask ? blocker : null;
    }
}
