package io.leasehold.spring.pubsub.internal;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The prefetch limit for a listener's next start, on any instance. The lease's state has it only for a subscription that counts delivery
 * attempts. Without a state, only this process knows it. Thread-safe.
 */
final class StoredLimit {
    private static final Logger LOG = LoggerFactory.getLogger(StoredLimit.class);

    /** For a damaged value, and for a new process without a state, which can't know whether earlier leaders have used up attempts. */
    private static final OptionalLong UNKNOWN = OptionalLong.of(Prefetch.SMALLEST);

    private final String subscription;
    private final String key;
    private final Supplier<LeaderLease> lease;
    private final LeaseRuntime runtime;
    private final Object committing = new Object();

    private volatile OptionalLong limit = UNKNOWN;

    StoredLimit(String subscription, Supplier<LeaderLease> lease, LeaseRuntime runtime) {
        this.subscription = subscription;
        this.key = ReservedEntries.PREFIX + "prefetch/" + subscription;
        this.lease = lease;
        this.runtime = runtime;
    }

    boolean isOf(String name) {
        return subscription.equals(name);
    }

    /** Takes the limit from the term's state, without I/O. */
    OptionalLong load() {
        lease.get().current().filter(Lease::keepsState).ifPresent(term -> {
            String text = stateOf(term).acknowledged().get(key);
            limit = text == null
                    ? OptionalLong.empty()
                    : text.matches("[0-9]{1,9}") ? OptionalLong.of(Long.parseLong(text)) : UNKNOWN;
        });
        return limit;
    }

    OptionalLong get() {
        return limit;
    }

    void set(long messages) {
        change(OptionalLong.of(messages));
    }

    void remove() {
        change(OptionalLong.empty());
    }

    private void change(OptionalLong changed) {
        if (!changed.equals(limit)) {
            limit = changed;
            lease.get().current().filter(Lease::keepsState).ifPresent(term -> runtime.tryRun(() -> commit(term)));
        }
    }

    /** The work doesn't depend on the entry, so it neither waits for it nor fails with it. */
    private void commit(Lease term) {
        synchronized (committing) {
            OptionalLong latest = limit;
            try {
                if (latest.isPresent()) {
                    stateOf(term).commitAlone(Map.of(key, Long.toString(latest.getAsLong())), Set.of());
                } else {
                    stateOf(term).commitAlone(Map.of(), Set.of(key));
                }
            } catch (RuntimeException e) {
                if (term.isHeld()) {
                    LOG.warn(
                            "{}: can't store the prefetch limit of {}. The next term tries again",
                            term,
                            subscription,
                            e);
                }
            }
        }
    }

    private static TransactionalState stateOf(Lease term) {
        return (TransactionalState) term.state();
    }
}
