package io.leasehold.spring.internal.transaction;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rolls back the transaction of a job or a {@code @LeaderOnly} call that was cut off. By default, Spring would commit the first part of the work
 * after a checked exception, such as {@link InterruptedException}. Needs spring-tx.
 */
public record CutOff(Lease term) implements TransactionSynchronization {

    private static final String CALLER = CutOff.class.getName();

    /** @param scope that of the innermost {@code @Transactional} method around the call */
    private record Caller(@Nullable TransactionStatus scope) {}

    /** Notes that the caller has a transaction. To be called outside the call's own {@code @Transactional}. */
    public static void noteCallersTransaction(MethodInvocation invocation) {
        if (invocation instanceof ProxyMethodInvocation call) {
            call.setUserAttribute(CALLER, new Caller(currentScope()));
        }
    }

    /** Leaves a transaction alone that the call has only joined. The caller may catch the exception and finish its work. */
    public static void rollBackUnlessJoined(Lease term, MethodInvocation invocation) {
        TransactionStatus scope = currentScope();
        boolean joined = invocation instanceof ProxyMethodInvocation call
                && call.getUserAttribute(CALLER) instanceof Caller caller
                && (scope == null || scope.equals(caller.scope) || !scope.isNewTransaction());
        if (!joined) {
            rollBack(term);
        }
    }

    private static @Nullable TransactionStatus currentScope() {
        try {
            return TransactionAspectSupport.currentTransactionStatus();
        } catch (NoTransactionException begunByTemplate) {
            return null;
        }
    }

    /** To be called only in a transaction. */
    public static void rollBack(Lease term) {
        TransactionSynchronizationManager.registerSynchronization(new CutOff(term));
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        throw new NotHolderException(term + ": the work was cut off, so its transaction rolls back");
    }
}
