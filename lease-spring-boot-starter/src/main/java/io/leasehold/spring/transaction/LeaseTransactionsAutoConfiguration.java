package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderOnlyPostProcessor;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.state.Transactions;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lets commits of the state be part of Spring's transactions. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(TransactionSynchronizationManager.class)
@ConditionalOnBean(LeaderOnlyPostProcessor.class)
final class LeaseTransactionsAutoConfiguration {

    LeaseTransactionsAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Transactions leaseTransactions() {
        return new SpringTransactions();
    }

    @Bean
    @ConditionalOnMissingBean
    static TransactionListener leaseTransactionListener(
            LeaderOnlyPostProcessor leaderOnly, ConfigurableListableBeanFactory beans) {
        return new TransactionListener(leaderOnly, beans);
    }
}
