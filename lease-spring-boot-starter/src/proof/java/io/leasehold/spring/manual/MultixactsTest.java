package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.OrderShop;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.transaction.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the queries in stores.md beside concurrent fenced transactions. */
@NullMarked
@Tag("full")
class MultixactsTest {
    @Test
    void bothQueriesShowConcurrentFencedTransactions() throws SQLException {
        List<String> queries = Pattern.compile("`(select [^`]*(mxid|multixact)[^`]*)`")
                .matcher(Page.read(Manual.ROOT.resolve("lease-core/docs/stores.md"))
                        .text())
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(queries).hasSize(2);

        try (PubSubServer server = new PubSubServer();
                ConfigurableApplicationContext shop = OrderShop.of(server.address(), Database.POSTGRESQL.create())
                        .sources(Listener.class)
                        .run()) {
            JdbcTemplate jdbc = shop.getBean(JdbcTemplate.class);
            jdbc.execute("create table orders (number bigint, text text)");
            for (String query : queries) {
                Long before = jdbc.queryForObject(query, Long.class);
                await().untilAsserted(() -> {
                    server.publish(200);
                    // The members reach their files at a checkpoint.
                    jdbc.execute("checkpoint");
                    assertThat(jdbc.queryForObject(query, Long.class)).isGreaterThan(before);
                });
            }
        }
    }

    static class Listener {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, OrderShop.OrderStore store) {
            return new PubSubListenerContainer(
                    template, "orders", String.class, text -> store.saveAll(List.of(new OrderShop.Order(1, text))));
        }
    }
}
