package io.leasehold.sample.app;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.LeaderState;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * Stores each order of a feed exactly once. The topic gives every order to every instance, so only the leader listens. The
 * checkpoint is the number of the last order, and is committed in the same transaction as the order.
 */
@Component
@Profile("replica")
class OrderReader {
    private final LeaderState state;
    private final JdbcClient jdbc;
    private final JmsTemplate jms;
    private long expected;

    OrderReader(LeaderState state, JdbcClient jdbc, JmsTemplate jms) {
        this.state = state;
        this.jdbc = jdbc;
        this.jms = jms;
    }

    @LeaderOnly
    @JmsListener(id = "orders", destination = "orders")
    @Transactional
    void receive(String order, @Header("number") long number) {
        if (number == next()) {
            jdbc.sql("insert into orders (number, text, epoch) values (?, ?, ?)")
                    .params(number, order, state.epoch())
                    .update();
            state.commitValue("orders", number);
        }
    }

    /**
     * A topic keeps nothing for an instance that wasn't listening. Requests a replay if no order has arrived since the
     * last call.
     */
    @LeaderOnly
    @Scheduled(fixedDelay = 250)
    void requestMissingOrders() {
        long next = next();
        if (next == expected) {
            jms.convertAndSend("orders.replay", Long.toString(next));
        }
        expected = next;
    }

    private long next() {
        return state.get("orders", Long.class).orElse(0L) + 1;
    }
}
