package io.leasehold.spring.internal.transaction;

import io.leasehold.state.Transactions;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether a transaction is fenced, without a statement of its own. The commit checks the connection anyway, in
 * the round trip of the fence. A transaction's synchronization implements it. Needs spring-tx.
 */
public interface ExpectedFence {
    /**
     * Returns null unless the state has joined the transaction on a JDBC connection. The result is true until a check
     * finds that the connection leads elsewhere. That check precedes any commit.
     */
    @Nullable
    BooleanSupplier expectFence(Transactions.TermState state);

    /** Asks the thread's transaction, which must exist. */
    static @Nullable BooleanSupplier of(Transactions.TermState state) {
        return TransactionSynchronizationManager.getSynchronizations().stream()
                .filter(ExpectedFence.class::isInstance)
                .findFirst()
                .map(transaction -> ((ExpectedFence) transaction).expectFence(state))
                .orElse(null);
    }
}
