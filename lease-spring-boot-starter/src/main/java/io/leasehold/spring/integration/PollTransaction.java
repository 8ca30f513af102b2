package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.sql.SQLException;
import java.util.List;
import org.aopalliance.aop.Advice;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.integration.transaction.IntegrationResourceHolder;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The transaction of the poll that runs on the calling thread. */
final class PollTransaction {
    private static final String DATA_SOURCE = "jdbcOperations.classicJdbcTemplate.dataSource";

    private PollTransaction() {}

    /** Like {@link #includes}, for any thread. It relies on the transaction manager of the poller's advice. */
    static boolean willInclude(Object source, List<Advice> chain, BeanFactory beans) {
        Object dataSource = InboundEndpoint.isFrom(source, "jdbc") ? PrivateFields.read(source, DATA_SOURCE) : null;
        return dataSource != null
                && chain.stream()
                        .anyMatch(advice -> advice instanceof TransactionAspectSupport transactional
                                && dataSource.equals(
                                        PrivateFields.read(managerOf(transactional, beans), "dataSource")));
    }

    private static @Nullable TransactionManager managerOf(TransactionAspectSupport advice, BeanFactory beans) {
        TransactionManager own = advice.getTransactionManager();
        return own != null
                ? own
                : beans.getBeanProvider(TransactionManager.class).getIfUnique();
    }

    /** Whether a rollback certainly returns what the source has taken, because its own connection is in the transaction. */
    static boolean includes(Object source) {
        if (!InboundEndpoint.isFrom(source, "jdbc") || !TransactionSynchronizationManager.isActualTransactionActive()) {
            return false;
        }
        Object dataSource = PrivateFields.read(source, DATA_SOURCE);
        try {
            // Spring also binds the connections of other databases to a transaction, but leaves their auto-commit on.
            return dataSource != null
                    && TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder
                    && !holder.getConnection().getAutoCommit();
        } catch (SQLException e) {
            return false;
        }
    }

    /** Makes the transaction roll back, if there is one. False if only an exception can do that. */
    static boolean tryRollBack() {
        try {
            if (TransactionSynchronizationManager.isActualTransactionActive()) {
                TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
            }
            return true;
        } catch (NoTransactionException e) {
            return false;
        }
    }

    /** Makes the poll count as empty, so that the poller's rollback action doesn't get the message. */
    @SuppressWarnings("NullAway")
    static void forgetMessage(Object source) {
        if (TransactionSynchronizationManager.getResource(source) instanceof IntegrationResourceHolder holder) {
            holder.setMessage(null);
        }
    }
}
