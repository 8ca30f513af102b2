package io.leasehold.spring;

/**
 * Published to the application context when this instance begins to lead. The listener containers start afterwards, so
 * an event listener can prepare for the first message.
 *
 * <p>A slow event listener delays the containers. {@link LeaderOnly} calls on other threads wait for it too, and are
 * skipped after ten seconds. A cron or interval job isn't skipped, but runs after the event listener has returned. The
 * event listener may call {@code @LeaderOnly} methods itself. The transactions of a synchronous listener are fenced. If
 * such a listener throws, it is retried, and no work begins until it has returned.
 *
 * <p>A listener receives the events of all leases, and its failure holds back the lease of that event. With several
 * leases, check {@link #name()}: another instance may lead the others. A listener that fails with a {@link
 * io.leasehold.NotHolderException} then isn't retried, and holds nothing back.
 *
 * <p>An {@code applicationEventMulticaster} bean of the application hides which listener has failed. The leader then
 * steps down, and the next term calls all listeners again.
 *
 * <p>Always followed by one {@link LeadershipLost} with the same epoch before the next event of this type, unless the
 * process ends.
 *
 * @param name the lease's name
 * @param holder the holder id of this process
 * @param epoch the number of the term; the fencing token
 */
public record LeadershipAcquired(String name, String holder, long epoch) {}
