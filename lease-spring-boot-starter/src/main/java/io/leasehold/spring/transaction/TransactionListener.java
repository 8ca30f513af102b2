package io.leasehold.spring.transaction;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnlyPostProcessor;
import io.leasehold.state.Transactions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Hears of the begin and the commit of all transactions, and fences those on the database of the state that run in {@link
 * io.leasehold.spring.LeaderOnly} methods, in listeners that follow a lease, or in {@code Partitions.forEach}. No other
 * transaction is changed.
 */
final class TransactionListener implements TransactionExecutionListener, BeanPostProcessor, SmartInitializingSingleton {
    private final LeaderOnlyPostProcessor leaderOnly;
    private final ConfigurableListableBeanFactory beans;

    TransactionListener(LeaderOnlyPostProcessor leaderOnly, ConfigurableListableBeanFactory beans) {
        this.leaderOnly = leaderOnly;
        this.beans = beans;
    }

    /** Spring Boot adds listeners to the managers that it makes; the application may have others, and lazy ones. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            Collection<TransactionExecutionListener> before = manager.getTransactionExecutionListeners();
            if (!before.contains(this)) {
                List<TransactionExecutionListener> all = new ArrayList<>(before);
                all.add(this);
                manager.setTransactionExecutionListeners(all);
            }
        }
        return bean;
    }

    /** Some managers were made before this object, or belong to a parent context. */
    @Override
    public void afterSingletonsInstantiated() {
        BeanFactory factory = beans;
        while (factory instanceof ConfigurableListableBeanFactory each) {
            for (String name : each.getBeanNamesForType(ConfigurableTransactionManager.class, false, false)) {
                Object manager = each.getSingleton(name);
                if (manager != null) {
                    Object unused = postProcessAfterInitialization(manager, name);
                }
            }
            factory = each.getParentBeanFactory();
        }
        leaderOnly.onWork(term -> SpringTransactions.fenceIfPossible(stateOf(term)));
    }

    /** Spring cleans nothing up after an exception here, so there must be none: no connection is asked for. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure == null && TransactionSynchronizationManager.isSynchronizationActive()) {
            if (transaction instanceof DefaultTransactionStatus status && status.isNewSynchronization()) {
                CurrentTransaction.beginOnce(status.getTransaction());
            }
            SpringTransactions.fenceIfPossible(stateOf(leaderOnly.termAtWork()));
            SpringTransactions.fenceIfPossible(SpringTransactions.atWork());
        }
    }

    private static Transactions.@Nullable TermState stateOf(@Nullable Lease term) {
        return term != null && term.keepsState() && term.state() instanceof Transactions.TermState state ? state : null;
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        CurrentTransaction current = CurrentTransaction.get();
        if (current != null
                && transaction instanceof DefaultTransactionStatus status
                && status.isNewSynchronization()) {
            current.beforeCommit(status);
        }
    }
}
