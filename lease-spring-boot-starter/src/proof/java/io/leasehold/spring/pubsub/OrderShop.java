package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.PubSubClient;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** An application that stores orders in PostgreSQL. As a program, it runs the manual's example for batches, with or without {@code splitOn}. */
@NullMarked
@EnableAutoConfiguration
@Import(OrderShop.OrderStore.class)
public class OrderShop {
    public record Order(long number, String text) {}

    public static class OrderStore {
        private final JdbcTemplate jdbc;

        OrderStore(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @Transactional
        public void saveAll(List<Order> orders) {
            jdbc.batchUpdate(
                    "insert into orders (number, text) values (?, ?)",
                    orders.stream()
                            .map(order -> new Object[] {order.number(), order.text()})
                            .toList());
        }
    }

    static class Batches {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, OrderStore store) {
            return PubSubListenerContainer.forBatches(template, "orders", Order.class, 100, store::saveAll);
        }
    }

    static class SplitBatches {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, OrderStore store) {
            return PubSubListenerContainer.forBatches(template, "orders", Order.class, 100, store::saveAll)
                    .splitOn(DataIntegrityViolationException.class);
        }
    }

    /** A bad order has no text, which the table must refuse. */
    public static String message(long number, boolean bad) {
        return "{\"number\": " + number + ", \"text\": " + (bad ? "null" : "\"tea\"") + "}";
    }

    /** The caller adds the listener. */
    public static SpringApplicationBuilder of(String pubSub, String database) {
        return new SpringApplicationBuilder(OrderShop.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "lease.name=orders",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=" + database,
                        "spring.main.banner-mode=off",
                        BootModules.only("jdbc", "transaction"))
                .initializers(context -> PubSubClient.connect((GenericApplicationContext) context, pubSub));
    }

    public static void main(String[] args) {
        boolean splits = Boolean.parseBoolean(args[2]);
        of(args[0], args[1])
                .sources(splits ? SplitBatches.class : Batches.class)
                .run(args);
    }
}
