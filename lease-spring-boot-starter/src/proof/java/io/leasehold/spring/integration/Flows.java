package io.leasehold.spring.integration;

import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.jdbc.metadata.JdbcMetadataStore;
import org.springframework.integration.transaction.DefaultTransactionSynchronizationFactory;
import org.springframework.integration.transaction.ExpressionEvaluatingTransactionSynchronizationProcessor;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** The flow {@code orders} of a {@link SteppedLeader}. */
@NullMarked
final class Flows {
    @EnableIntegration
    static class Integration {}

    private Flows() {}

    static SteppedLeader lead(MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        return new SteppedLeader(polling(source, poller, handler));
    }

    static Consumer<GenericApplicationContext> polling(
            MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        return of(() -> IntegrationFlow.from(source, adapter -> adapter.poller(poller))
                .handle(message -> handler.accept(message.getPayload()))
                .get());
    }

    /** Polls on an executor with one thread. */
    static Consumer<GenericApplicationContext> inExecutor(
            MessageSource<?> source, PollerSpec poller, Consumer<Object> handler) {
        ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
        executor.setMaxPoolSize(1);
        executor.setQueueCapacity(1);
        executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        return polling(source, poller.taskExecutor(executor), handler)
                .andThen(context -> context.registerBean(ThreadPoolTaskExecutor.class, () -> executor));
    }

    /** Stops the leader while its poll is blocked. */
    static void stopDuring(Hold hold, SteppedLeader leader, Stop stop) {
        hold.awaitBlocked();
        leader.begin(stop);
        hold.open();
        leader.awaitStopped();
    }

    /** Adds a transaction whose rollback action and error flow each report the messages that they would set aside. */
    static PollerSpec settingAside(PollerSpec poller, DataSource database, Consumer<Object> failed) {
        var actions = new ExpressionEvaluatingTransactionSynchronizationProcessor();
        actions.setAfterRollbackChannel((message, timeout) -> {
            failed.accept(message.getPayload());
            return true;
        });
        return poller.transactional(new DataSourceTransactionManager(database))
                .transactionSynchronizationFactory(new DefaultTransactionSynchronizationFactory(actions))
                .errorHandler(failed::accept);
    }

    /** Has the tables of Spring Integration's stores. */
    static EmbeddedDatabase newDatabase() {
        return new EmbeddedDatabaseBuilder()
                .generateUniqueName(true)
                .setType(EmbeddedDatabaseType.H2)
                .addScript("org/springframework/integration/jdbc/schema-h2.sql")
                .build();
    }

    static JdbcMetadataStore sharedStore(DataSource database) {
        var store = new JdbcMetadataStore(database);
        store.afterPropertiesSet();
        return store;
    }

    static Consumer<GenericApplicationContext> of(Supplier<IntegrationFlow> flow) {
        return context -> {
            context.registerBean(Integration.class);
            context.registerBean("orders", IntegrationFlow.class, flow);
        };
    }
}
