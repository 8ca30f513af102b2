package io.leasehold.sample.app;

import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * Stores each payment of a queue exactly once. The queue shares its messages among all instances, so no lease is
 * needed. A redelivered payment is recognized by its number, which is the key of the table.
 */
@Component
@Profile("replica")
class PaymentReceiver {
    private final JdbcClient jdbc;

    PaymentReceiver(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @JmsListener(destination = "payments", containerFactory = "queueListeners")
    @Transactional
    void receive(String payment, @Header("number") long number) {
        jdbc.sql("insert into payments (number, text) values (?, ?) on conflict do nothing")
                .params(number, payment)
                .update();
    }
}
