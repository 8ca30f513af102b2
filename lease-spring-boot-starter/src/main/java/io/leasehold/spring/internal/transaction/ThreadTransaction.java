package io.leasehold.spring.internal.transaction;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** The Spring transaction that the current thread is in. Works without spring-tx, which is optional. */
public final class ThreadTransaction {
    public static final boolean IS_AVAILABLE = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronizationManager",
            ThreadTransaction.class.getClassLoader());

    public static final boolean HAS_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.JdbcTransactionObjectSupport",
            ThreadTransaction.class.getClassLoader());

    private ThreadTransaction() {}

    /** Whether there is one that is synchronized with the thread, so that a commit of the state would join it. */
    public static boolean isActive() {
        return IS_AVAILABLE
                && TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive();
    }

    public static boolean isWriting() {
        return isActive() && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** Runs the action when the thread's transaction has ended, or at once unless it is a writing one. */
    public static void afterWriting(Runnable action) {
        if (isWriting()) {
            new AfterCompletion(action).register();
        } else {
            action.run();
        }
    }

    private record AfterCompletion(Runnable action) implements TransactionSynchronization {
        void register() {
            TransactionSynchronizationManager.registerSynchronization(this);
        }

        @Override
        public void afterCompletion(int status) {
            action.run();
        }
    }
}
