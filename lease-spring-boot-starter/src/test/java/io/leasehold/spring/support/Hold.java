package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Blocks one pass of the application's threads until the test opens it. An interrupt fails that pass, as it fails blocking I/O. */
@NullMarked
public final class Hold implements AutoCloseable {
    private final AtomicInteger untilBlocked;
    private final CountDownLatch opened = new CountDownLatch(1);

    /** @param number of the pass that blocks, from 1 */
    public Hold(int number) {
        untilBlocked = new AtomicInteger(number);
    }

    public void pass() {
        try {
            if (untilBlocked.decrementAndGet() == 0) {
                opened.await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted", e);
        }
    }

    public void awaitBlocked() {
        await().until(() -> untilBlocked.get() <= 0);
    }

    public void open() {
        opened.countDown();
    }

    @Override
    public void close() {
        open();
    }
}
