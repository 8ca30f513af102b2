package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.LeaderOnlyMarker;
import io.leasehold.state.Transactions;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Lets commits of the state be part of Spring's transactions. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(TransactionSynchronizationManager.class)
@ConditionalOnBean(LeaderOnlyMarker.class)
final class LeaseTransactionsAutoConfiguration {

    LeaseTransactionsAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Transactions leaseTransactions(Fencing fencing) {
        return new SpringTransactions(fencing);
    }

    @Bean
    @ConditionalOnMissingBean
    Fencing leaseFencing(ObjectProvider<DataSource> dataSources, Environment environment) {
        return new Fencing(
                dataSources,
                Binder.get(environment)
                        .bind("lease.jdbc.abort-stale-transactions", Boolean.class)
                        .orElse(true));
    }

    @Bean
    @ConditionalOnMissingBean
    FencingCheck leaseFencingCheck(Fencing fencing, ConfigurableListableBeanFactory beans) {
        return new FencingCheck(fencing, beans, FencingCheck.STARTUP_TIMEOUT);
    }

    @Bean
    @ConditionalOnMissingBean
    EarlyCheckpoints leaseEarlyCheckpoints(ConfigurableListableBeanFactory beans) {
        return new EarlyCheckpoints(beans);
    }

    @Bean
    @ConditionalOnMissingBean
    static TransactionListener leaseTransactionListener(
            ObjectProvider<LeaderLifecycle> leases, ConfigurableListableBeanFactory beans) {
        return new TransactionListener(leases, beans);
    }
}
