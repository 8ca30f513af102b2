package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class PaymentListener {
    private final JdbcClient jdbc;
    private final PaymentService payments;

    PaymentListener(JdbcClient jdbc, PaymentService payments) {
        this.jdbc = jdbc;
        this.payments = payments;
    }

    @LeaderOnly
    @JmsListener(destination = "payments")
    @Transactional
    void receive(String payment, @Header("paymentId") String id) {
        int inserted = jdbc.sql("insert into received (id) values (?) on conflict do nothing")
                .param(id)
                .update();
        if (inserted == 1) {
            payments.book(payment);
        }
    }
}
