package io.leasehold.spring.internal.transaction;

import io.leasehold.internal.sql.Dialects;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether the thread's transaction may read from a snapshot. Needs spring-tx.
 *
 * <p>A transaction has none if it uses JDBC or JPA at read committed, or if the called method suspends it. At the
 * default isolation of MySQL and MariaDB, it has one once it has used a table.
 */
public final class Snapshots {
    private Snapshots() {}

    /** Whether a call of the method on this thread may miss what others have committed since the transaction began. */
    public static boolean mayHideCommitsFrom(Method method, Class<?> type) {
        var own = new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
        boolean suspends = own != null
                && (own.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                        || own.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
        if (suspends || !TransactionSynchronizationManager.isActualTransactionActive()) {
            return false;
        }
        // JPA's queries go to its connection. Any other session may have a snapshot, or a cache of its results.
        List<Object> resources = TransactionSynchronizationManager.getResourceMap().values().stream()
                .filter(each -> !ThreadTransaction.isOfBroker(each)
                        && !each.getClass().getName().startsWith("org.springframework.orm."))
                .toList();
        return !ThreadTransaction.HAS_JDBC
                || resources.isEmpty()
                || resources.stream().anyMatch(Snapshots::mayExistIn);
    }

    private static boolean mayExistIn(Object resource) {
        if (!(resource instanceof ConnectionHolder holder) || holder.getConnectionHandle() == null) {
            return true;
        }
        Connection connection = holder.getConnection();
        try {
            // The probe would open a lazy connection, whose database the method may still have to select.
            return !connection.toString().startsWith("Lazy Connection proxy")
                    && Dialects.ofDriver(connection).mayHaveSnapshot(connection);
        } catch (SQLException broken) {
            return true;
        }
    }
}
