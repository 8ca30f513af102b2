package io.leasehold.spring.internal.transaction;

import io.leasehold.internal.sql.Dialects;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Detects a snapshot of MySQL or MariaDB in the thread's transaction. Needs spring-jdbc. */
public final class Snapshots {
    private Snapshots() {}

    /** Whether a later call of the method on this thread may miss the rows that others commit until then. */
    public static boolean mayHideCommitsFrom(Method method, Class<?> type) {
        var own = new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
        boolean suspends = own != null
                && (own.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                        || own.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
        return !suspends
                && TransactionSynchronizationManager.getResourceMap().values().stream()
                        .anyMatch(each -> each instanceof ConnectionHolder holder
                                && holder.getConnectionHandle() != null
                                && mayExistOn(holder.getConnection()));
    }

    private static boolean mayExistOn(Connection connection) {
        try {
            // The probe would open a lazy connection, whose database the method may still have to select.
            return !connection.toString().startsWith("Lazy Connection proxy")
                    && Dialects.ofDriver(connection).mayHaveSnapshot(connection);
        } catch (SQLException broken) {
            return true;
        }
    }
}
