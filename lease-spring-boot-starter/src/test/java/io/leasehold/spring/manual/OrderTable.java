package io.leasehold.spring.manual;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class OrderTable implements OrderStore {
    private final JdbcClient jdbc;

    OrderTable(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @Override
    @Transactional
    public void save(Order order) {
        jdbc.sql("insert into orders (number, text) values (?, ?) on conflict do nothing")
                .params(order.number(), order.text())
                .update();
    }
}
