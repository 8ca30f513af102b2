package io.leasehold.spring.transaction;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.RunningCalls;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.job.RunAttempt;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.state.Transactions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Observes the start and the commit of all transactions, and fences those that run in {@link
 * io.leasehold.spring.LeaderOnly} methods, in listeners that follow a lease, in listeners of {@link
 * io.leasehold.spring.LeadershipAcquired}, or in the work on a partition. Any other transaction is fenced from its first
 * commit of the state on.
 */
final class TransactionListener implements TransactionExecutionListener, BeanPostProcessor, SmartInitializingSingleton {
    private final ObjectProvider<LeaderLifecycle> leases;
    private final ConfigurableListableBeanFactory beans;
    private final Supplier<Fencing> fencing;

    /** Null until all singletons exist. */
    private volatile @Nullable FencingCheck check;

    TransactionListener(ObjectProvider<LeaderLifecycle> leases, ConfigurableListableBeanFactory beans) {
        this.leases = leases;
        this.beans = beans;
        // A post-processor must not create other beans early.
        this.fencing = SingletonSupplier.of(() -> beans.getBean(Fencing.class));
    }

    /** Spring Boot adds listeners to the managers that it makes; the application may have others, and lazy ones. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        listenTo(bean);
        FencingCheck started = check;
        if (started != null) {
            started.created(name, bean);
        }
        return bean;
    }

    private void listenTo(Object bean) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            Collection<TransactionExecutionListener> before = manager.getTransactionExecutionListeners();
            if (!before.contains(this)) {
                List<TransactionExecutionListener> all = new ArrayList<>(before);
                all.add(this);
                manager.setTransactionExecutionListeners(all);
            }
        }
    }

    /** Some managers were made before this object, or belong to a parent context. */
    @Override
    public void afterSingletonsInstantiated() {
        Singletons.of(TransactionManager.class, beans).existing().forEach(manager -> listenTo(manager.bean()));
        leases.stream()
                .map(ManagedLease.ACCESSOR::get)
                .forEach(lease -> lease.group().admission().onWork(this::fence));
        FencingCheck started = beans.getBean(FencingCheck.class);
        started.log();
        check = started;
    }

    /** Spring cleans nothing up after an exception here, so there must be none. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure != null || (transaction.isNewTransaction() && !transaction.isReadOnly())) {
            RunAttempt.noteBegin(transaction, failure);
        }
        if (failure != null) {
            return;
        }
        boolean synchronizes = false;
        if (transaction instanceof DefaultTransactionStatus status && status.isNewSynchronization()) {
            TransactionStack.begin(status);
            synchronizes = true;
        }
        LeaderContext context = LeaderContext.current();
        Lease term = context.term();
        Transactions.TermState partition = context.partition();
        if (term == null && partition == null) {
            return;
        }
        if (!synchronizes && transaction.isNewTransaction() && !transaction.isReadOnly()) {
            fencing.get()
                    .warn(transaction instanceof ReactiveTransaction ? NotFenced.REACTIVE : NotFenced.NOT_SYNCHRONIZED);
        }
        if (term != null) {
            fence(term);
        }
        SpringTransactions.fence(partition, fencing.get());
    }

    private void fence(Lease term) {
        if (term.keepsState() && term.state() instanceof Transactions.TermState state) {
            SpringTransactions.fence(state, fencing.get());
        } else if (ThreadTransaction.isWriting()) {
            fencing.get().warn(NotFenced.NO_DATABASE);
            TransactionSynchronizationManager.registerSynchronization(new TermCheck(term));
        }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (transaction instanceof DefaultTransactionStatus status) {
            CurrentTransaction current = TransactionStack.of(status);
            if (current != null) {
                current.beforeCommit(status);
            }
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        ended(transaction, failure == null);
        if (failure == null && !transaction.isReadOnly()) {
            RunningCalls.markProgress();
        }
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        ended(transaction, false);
    }

    private static void ended(TransactionExecution transaction, boolean committed) {
        RunAttempt.noteEnd(transaction, committed);
        CurrentTransaction ended =
                transaction instanceof DefaultTransactionStatus status ? TransactionStack.of(status) : null;
        if (ended != null) {
            TransactionStack.remove(ended);
        }
        if (!committed) {
            LeaderContext.current().markIncomplete();
        }
    }

    /** Rolls a transaction back if the term of a lease without a state has ended. */
    private record TermCheck(Lease term) implements TransactionSynchronization {
        @Override
        public void beforeCommit(boolean readOnly) {
            if (!term.isHeld()) {
                throw new NotHolderException(term + ": cannot commit, its term is over");
            }
        }
    }
}
