package io.leasehold.spring.internal.transaction;

import java.util.Collection;
import java.util.List;
import javax.sql.DataSource;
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

    private static final List<String> BROKERS = List.of(
            "org.springframework.amqp.",
            "org.springframework.jms.",
            "org.springframework.kafka.",
            "org.springframework.pulsar.");

    private ThreadTransaction() {}

    /** Whether a transaction or a resource is that of a message broker. It has no rows, and a rollback redelivers the message. */
    public static boolean isOfBroker(Object resource) {
        return BROKERS.stream().anyMatch(resource.getClass().getName()::startsWith);
    }

    /**
     * Whether the thread may hold a database connection: in a transaction, in its callbacks, while it is suspended, or through
     * open-in-view. JTA binds no resource, and a suspended transaction shows only as a scope without one.
     */
    public static boolean holdsConnection() {
        if (!IS_AVAILABLE) {
            return false;
        }
        Collection<Object> resources =
                TransactionSynchronizationManager.getResourceMap().values();
        return !resources.stream().allMatch(ThreadTransaction::isOfBroker)
                || (TransactionSynchronizationManager.isActualTransactionActive()
                        ? resources.isEmpty()
                        : TransactionSynchronizationManager.isSynchronizationActive());
    }

    /** The size of the smallest pool from which the thread is known to hold a connection. Requires spring-tx. */
    public static int poolSize() {
        return TransactionSynchronizationManager.getResourceMap().keySet().stream()
                .filter(DataSource.class::isInstance)
                .mapToInt(pool -> HikariPools.size((DataSource) pool))
                .min()
                .orElse(HikariPools.DEFAULT_SIZE);
    }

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
            new AfterCompletion(action, action).register();
        } else {
            action.run();
        }
    }

    /** Runs one of the actions when the thread's transaction has ended. Without a transaction, it runs the first at once. */
    public static void afterEnd(Runnable unlessRolledBack, Runnable ifRolledBack) {
        if (isActive()) {
            new AfterCompletion(unlessRolledBack, ifRolledBack).register();
        } else {
            unlessRolledBack.run();
        }
    }

    /** Whether the thread runs the last callbacks of a transaction. Unlike {@link CallerTransactions}, it covers any manager. */
    public static boolean isCompleting() {
        return IS_AVAILABLE
                && TransactionSynchronizationManager.isActualTransactionActive()
                && !TransactionSynchronizationManager.isSynchronizationActive();
    }

    private record AfterCompletion(Runnable action, Runnable ifRolledBack) implements TransactionSynchronization {
        void register() {
            TransactionSynchronizationManager.registerSynchronization(this);
        }

        @Override
        public void afterCompletion(int status) {
            (status == STATUS_ROLLED_BACK ? ifRolledBack : action).run();
        }
    }
}
