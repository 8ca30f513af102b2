package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Blocks one pass of the application's threads until the test opens it. */
@NullMarked
public final class Hold implements AutoCloseable {
    private final AtomicInteger untilBlocked;
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();

    /** @param number of the pass that blocks, from 1 */
    public Hold(int number) {
        untilBlocked = new AtomicInteger(number);
    }

    /** Ignores an interrupt and keeps its flag, as a socket's read on a platform thread does. */
    public void pass() {
        if (untilBlocked.decrementAndGet() == 0) {
            opened.join();
        }
    }

    /** Fails if it is interrupted, as a sleep or a queue does. */
    public void passInterruptibly() {
        try {
            if (untilBlocked.decrementAndGet() == 0) {
                opened.get();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    public void awaitBlocked() {
        await().until(() -> untilBlocked.get() <= 0);
    }

    public void open() {
        opened.complete(true);
    }

    @Override
    public void close() {
        open();
    }
}
