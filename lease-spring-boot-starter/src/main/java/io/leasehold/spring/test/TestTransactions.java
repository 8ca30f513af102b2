package io.leasehold.spring.test;

import io.leasehold.spring.internal.ThreadTransaction;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the application fence a state in memory, which no transaction can include. A test has no other process, so a check of the
 * term just before the commit stands in for the fence. Thread-safe.
 */
final class TestTransactions implements Transactions {
    private static final Logger LOG = LoggerFactory.getLogger(TestLease.class);

    private final Transactions application;
    private final AtomicBoolean warned = new AtomicBoolean();

    TestTransactions(Transactions application) {
        this.application = application;
    }

    @Override
    public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
        boolean isFence = entries.isEmpty() && removals.isEmpty();
        if (!isFence || state.database() != null) {
            return application.join(state, entries, removals);
        }
        if (!ThreadTransaction.isActive()) {
            // In a context without a transaction manager, @Transactional has no effect.
            state.checkCommit(entries, removals);
            if (warned.compareAndSet(false, true)) {
                LOG.warn(
                        "{}: fence() was called outside a transaction. That passes in a test, but throws in production",
                        state);
            }
            return true;
        }
        if (!ThreadTransaction.isWriting()) {
            // Refused as in production.
            return application.join(state, entries, removals);
        }
        // Unlike join, this also accepts a transaction that can only be checked.
        application.fenceAll(state, () -> {});
        return true;
    }

    @Override
    public Map<String, String> entries(TermState state) {
        return application.entries(state);
    }

    @Override
    public void fenceAll(TermState state, Runnable work) {
        application.fenceAll(state, work);
    }
}
