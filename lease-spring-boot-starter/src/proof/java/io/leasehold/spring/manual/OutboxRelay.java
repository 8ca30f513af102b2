package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

@Component
class OutboxRelay {
    record Entry(long id, String text) {}

    private final JdbcClient jdbc;
    private final Mailer mailer;

    OutboxRelay(JdbcClient jdbc, Mailer mailer) {
        this.jdbc = jdbc;
        this.mailer = mailer;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = 1000)
    @Transactional
    void send() {
        List<Entry> entries = jdbc.sql("select id, text from outbox order by id limit 500")
                .query(Entry.class)
                .list();
        for (Entry entry : entries) {
            mailer.send(entry.text());
            jdbc.sql("delete from outbox where id = ?").param(entry.id()).update();
        }
    }
}
