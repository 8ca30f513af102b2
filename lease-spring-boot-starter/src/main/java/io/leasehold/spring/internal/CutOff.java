package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rolls back the transaction of a job or a {@code @LeaderOnly} call that was cut off. By default, Spring would commit the first part of the work
 * after a checked exception, such as {@link InterruptedException}. Needs spring-tx.
 */
public record CutOff(Lease term) implements TransactionSynchronization {

    /** To be called only in a transaction. */
    public static void rollBack(Lease term) {
        TransactionSynchronizationManager.registerSynchronization(new CutOff(term));
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        throw new NotHolderException(term + ": the work was cut off, so its transaction rolls back");
    }
}
