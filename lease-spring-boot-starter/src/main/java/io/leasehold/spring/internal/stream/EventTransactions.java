package io.leasehold.spring.internal.stream;

import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.LeaderState;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs an event's work and commits its position, so that the position is never ahead of the work. */
@FunctionalInterface
interface EventTransactions {
    EventTransactions NONE = (work, state, key, position) -> {
        work.run();
        if (position != null) {
            state.commit(key, position);
        }
    };

    /** Leaves the stored position unchanged if the given one is null. */
    void execute(Runnable work, LeaderState state, String key, @Nullable String position);

    static EventTransactions of(String stream, ListableBeanFactory beans) {
        return ThreadTransaction.IS_AVAILABLE ? Managed.find(stream, beans) : NONE;
    }

    /** Needs spring-tx. */
    record Managed(TransactionTemplate template) implements EventTransactions {
        private static final String DEFAULT_BEAN = "transactionManager";

        static EventTransactions find(String stream, ListableBeanFactory beans) {
            List<String> names = List.of(
                    BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, PlatformTransactionManager.class));
            if (names.isEmpty()) {
                return NONE;
            }
            PlatformTransactionManager manager =
                    beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique();
            if (manager == null && !names.contains(DEFAULT_BEAN)) {
                throw new LeaseConfigurationException(
                        "The stream '" + stream + "' needs one transaction manager, and there are " + names + ".",
                        "Mark the one for its events with @Primary, or name it " + DEFAULT_BEAN + ".");
            }
            TransactionTemplate template = new TransactionTemplate(
                    manager == null ? beans.getBean(DEFAULT_BEAN, PlatformTransactionManager.class) : manager);
            template.setName("stream " + stream);
            return new Managed(template);
        }

        @Override
        public void execute(Runnable work, LeaderState state, String key, @Nullable String position) {
            Boolean joined = template.execute(transaction -> {
                work.run();
                if (transaction.isRollbackOnly()) {
                    // Spring would roll back without an exception, and the next event would move the position.
                    throw new IllegalStateException("The work has marked its transaction as rollback-only");
                }
                // A commit that can't join the transaction would be written at once, before the work.
                return position != null
                        && ThreadTransaction.isWriting()
                        && ((TransactionalState) state).commitWithTransaction(key, position);
            });
            if (position != null && !Boolean.TRUE.equals(joined)) {
                state.commit(key, position);
            }
        }
    }
}
