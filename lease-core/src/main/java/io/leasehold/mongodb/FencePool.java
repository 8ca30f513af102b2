package io.leasehold.mongodb;

import com.mongodb.client.ClientSession;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lends the fence documents of one term to its transactions. A document serves one transaction at a time. Thread-safe.
 */
final class FencePool {

    private static final Logger LOG = LoggerFactory.getLogger(FencePool.class);

    /**
     * Limits the documents of a term. A fence that is used again too early costs a write conflict. It also loses
     * its tag, so a takeover may have to wait until the server ends the lost transaction.
     */
    private static final int MAX_SET_ASIDE = 64;

    private final Fences fences;
    private final TermDocument document;
    private final long epoch;
    private final String holder;
    private final int initialSize;
    private final AtomicInteger missing = new AtomicInteger();

    /** The fences that a lost transaction may still lock, oldest first. */
    private final BlockingQueue<String> setAside = new ArrayBlockingQueue<>(MAX_SET_ASIDE);

    /** The free fences, least recently used first. */
    private final BlockingDeque<String> free;

    FencePool(Fences fences, TermDocument document, long epoch, String holder, List<String> created) {
        this.fences = fences;
        this.document = document;
        this.epoch = epoch;
        this.holder = holder;
        this.initialSize = created.size();
        this.free = new LinkedBlockingDeque<>(created);
    }

    /**
     * Takes a fence without waiting for one. A transaction that has sent no statement can use any fence, even a new
     * one. Any other transaction needs a fence that is unchanged since its first statement, so it gets the least
     * recently used one.
     *
     * @return null if none is free
     */
    @Nullable
    String poll(ClientSession transaction) {
        if (transaction.getOperationTime() != null) {
            return free.pollFirst();
        }
        String fence = free.size() > 1 ? free.pollLast() : null;
        return fence == null ? create(1).get(0) : fence;
    }

    /** Waits for a fence. */
    String take(Duration limit) {
        try {
            String fence = free.pollFirst(limit.toNanos(), TimeUnit.NANOSECONDS);
            if (fence == null) {
                throw new StateStoreException(
                        "All fence documents of the state at " + document.location() + " are in use");
            }
            return fence;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateStoreException("Interrupted while waiting for the state at " + document.location(), e);
        }
    }

    void tag(String fence, ClientSession transaction) {
        fences.tag(fence, epoch, holder, transaction);
    }

    void giveBack(String fence) {
        free.addLast(fence);
    }

    /**
     * Retires a fence that a lost transaction may still lock. The tag stays, so a successor can abort the transaction.
     */
    synchronized void setAside(String fence) {
        String oldest = setAside.remainingCapacity() == 0 ? setAside.poll() : null;
        setAside.add(fence);
        if (oldest == null) {
            missing.incrementAndGet();
        } else {
            giveBack(oldest);
        }
    }

    /** Replaces the fences that were set aside. After a failure, the next call tries again. */
    void refill() {
        int count = missing.getAndSet(0);
        try {
            if (count > 0) {
                free.addAll(create(count));
            }
        } catch (StateStoreException | StateFenceException e) {
            missing.addAndGet(count);
            LOG.debug("Can't create fence documents yet", e);
        }
    }

    /**
     * Replaces the free fences after one turned out to be sealed or deleted.
     *
     * @throws StateFenceException if a successor has sealed them
     */
    void replace() {
        document.verify();
        List<String> created = create(initialSize);
        setAside.clear();
        free.clear();
        free.addAll(created);
    }

    /**
     * Creates fences, and then writes the state. If a successor's seal has missed the new fences, this write makes its
     * attempt to open the state fail, so it seals again.
     */
    private List<String> create(int count) {
        return fences.create(epoch, holder, count, created -> {
            document.write(UnaryOperator.identity());
            return created;
        });
    }
}
