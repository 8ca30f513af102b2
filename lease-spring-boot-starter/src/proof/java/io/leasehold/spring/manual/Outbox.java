package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

@Component
class Outbox {
    record Added() {}

    private final JdbcClient jdbc;
    private final ApplicationEventPublisher events;
    private final LeaderLease lease;
    private final OutboxRelay relay;

    Outbox(JdbcClient jdbc, ApplicationEventPublisher events, LeaderLease lease, OutboxRelay relay) {
        this.jdbc = jdbc;
        this.events = events;
        this.lease = lease;
        this.relay = relay;
    }

    @Transactional
    void add(String text) {
        jdbc.sql("insert into outbox (text) values (?)").param(text).update();
        events.publishEvent(new Added());
    }

    @TransactionalEventListener(Added.class)
    void wakeRelay() {
        if (lease.isHeld()) {
            relay.send();
        }
    }
}
