package io.leasehold;

/**
 * Starts and stops the leader's work. A listener is called in strict pairs, {@code onAcquired} and then {@code
 * onSurrendered}, one call at a time. If a term ends before {@code onAcquired} could be called, neither method is
 * called.
 *
 * <p>The calls run on worker threads, so a slow listener delays neither renewals nor other listeners. Until every
 * listener has returned from {@link #onSurrendered}, this process doesn't release the lease or contend again.
 */
public interface LeaseListener {

    /**
     * Starts the work. After an exception, the leader steps down with {@link SurrenderReason#LISTENER_FAILED}, and
     * {@link #onSurrendered} is still called.
     *
     * @param lease the term that has begun
     */
    void onAcquired(Lease lease);

    /**
     * Stops the work, and returns when it has stopped. The lease is released only if every listener returns normally
     * before the deadline; otherwise it expires. The leader keeps renewing meanwhile, at most for the {@linkplain
     * LeaseSettings#stepDownTimeout() step-down timeout}.
     * {@link Lease#isHeld()} stays true, unless the term has already ended.
     *
     * @param lease the term that ends
     * @param reason why it ends
     */
    void onSurrendered(Lease lease, SurrenderReason reason);
}
