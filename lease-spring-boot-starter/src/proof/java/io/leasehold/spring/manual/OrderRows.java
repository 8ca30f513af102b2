package io.leasehold.spring.manual;

import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.transaction.PlatformTransactionManager;

@Configuration(proxyBeanMethods = false)
class OrderRows {
    public record Row(long id, String body) {}

    @Bean
    IntegrationFlow orderTable(DataSource database, PlatformTransactionManager transactions, OrderService orders) {
        var rows = new JdbcPollingChannelAdapter(database, "select id, body from order_inbox order by id");
        rows.setMaxRows(100);
        rows.setRowMapper(new DataClassRowMapper<>(Row.class));
        rows.setUpdateSql("delete from order_inbox where id in (:id)");
        var poller = Pollers.fixedDelay(1000).maxMessagesPerPoll(-1).transactional(transactions);
        return IntegrationFlow.from(rows, adapter -> adapter.poller(poller))
                .split()
                .handle(message -> orders.process(((Row) message.getPayload()).body()))
                .get();
    }
}
