package io.leasehold.spring.test;

import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Emulates {@code fence()} for an in-memory state, which can't join a transaction. It checks the term just before the
 * commit instead. That is enough, because a test has no competing process. Thread-safe.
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
            // The delegate rejects this transaction, as it does in production.
            return application.join(state, entries, removals);
        }
        // Unlike join, fenceAll falls back to checking the term if the transaction can't be fenced.
        application.fenceAll(state, () -> {});
        return true;
    }

    @Override
    public Map<String, String> entries(TermState state) {
        return application.entries(state);
    }

    @Override
    public Optional<String> get(TermState state, String key) {
        return application.get(state, key);
    }

    @Override
    public void fenceAll(TermState state, Runnable work) {
        application.fenceAll(state, work);
    }
}
