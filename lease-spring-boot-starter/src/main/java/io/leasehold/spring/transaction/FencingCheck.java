package io.leasehold.spring.transaction;

import io.leasehold.internal.BoundedCall;
import io.leasehold.state.StateStore;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionTemplate;

/** Logs at startup whether the transactions of the application's transaction managers will be fenced. */
final class FencingCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FencingCheck.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Fencing fencing;
    private final List<StateStore> stores;

    FencingCheck(Fencing fencing, Stream<StateStore> stores) {
        Set<Object> databases = new HashSet<>();
        this.fencing = fencing;
        this.stores = stores.filter(store ->
                        databases.add(Objects.requireNonNullElse(store.transactionalDataSource(), store.getClass())))
                .toList();
    }

    /** @param managers those that exist; empty if all are lazy */
    void run(List<Object> managers) {
        if (stores.stream().noneMatch(StateStore::isTransactional)
                && managers.stream().noneMatch(MongoSessions::isManager)) {
            fencing.record(NotFenced.NO_DATABASE);
        }
        for (Object manager : managers) {
            stores.forEach(store -> check(manager, store));
        }
        String obstacle = managers.isEmpty() ? "the transaction manager is lazy" : "the database doesn't answer";
        LOG.info(
                "Transactions of the leader: {}",
                fencing.describe().orElse("not known yet whether they are fenced, because " + obstacle));
    }

    private void check(Object manager, StateStore store) {
        if (MongoSessions.isManager(manager)) {
            fencing.record(
                    MongoSessions.reaches(manager, store)
                            ? synchronization((AbstractPlatformTransactionManager) manager)
                            : NotFenced.OTHER_CLIENT);
            return;
        }
        DataSource database = store.transactionalDataSource();
        // The managers for JDBC, JPA and Hibernate have this property, but no common type.
        BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
        Object used = properties.isReadableProperty("dataSource") ? properties.getPropertyValue("dataSource") : null;
        if (database == null) {
            fencing.record(NotFenced.NO_DATABASE);
        } else if (!(manager instanceof AbstractPlatformTransactionManager platform)
                || (used == null && !(manager instanceof JtaTransactionManager))) {
            fencing.record(NotFenced.NO_CONNECTION);
        } else if (synchronization(platform) != null) {
            fencing.record(NotFenced.NOT_SYNCHRONIZED);
        } else if (database.equals(used)) {
            fencing.record(null);
        } else {
            probe(platform, store);
        }
    }

    private static @Nullable NotFenced synchronization(AbstractPlatformTransactionManager manager) {
        return manager.getTransactionSynchronization() == AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER
                ? NotFenced.NOT_SYNCHRONIZED
                : null;
    }

    /** Runs an empty transaction. If the database doesn't answer, the application starts all the same. */
    private void probe(PlatformTransactionManager manager, StateStore store) {
        TransactionCallback<Boolean> lookUp = status -> {
            status.setRollbackOnly();
            CurrentTransaction current = TransactionStack.current();
            return fencing.connection(
                            current == null ? null : current.transaction(),
                            store.transactionalDataSource(),
                            store::isReachedBy)
                    != null;
        };
        try {
            BoundedCall.run(() -> new TransactionTemplate(manager).execute(lookUp), TIMEOUT, call -> {});
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Can't tell yet whether transactions are fenced", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
