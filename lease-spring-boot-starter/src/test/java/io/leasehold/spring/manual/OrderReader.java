package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class OrderReader {
    private final OrderFeed feed;
    private final JdbcClient jdbc;
    private final LeaderState state;

    OrderReader(OrderFeed feed, JdbcClient jdbc, LeaderState state) {
        this.feed = feed;
        this.jdbc = jdbc;
        this.state = state;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 1000)
    @Transactional
    void readOrders() {
        long last = state.get("last", Long.class).orElse(0L);
        for (Order order : feed.ordersAfter(last)) {
            jdbc.sql("insert into orders (number, text) values (?, ?)")
                    .params(order.number(), order.text())
                    .update();
            state.commitValue("last", order.number());
        }
    }
}
