package io.leasehold.spring.manual;

import io.leasehold.partition.Partitions;
import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionOperations;

@Component
class OutboxSender {
    record Entry(long id, String text) {}

    private final Partitions partitions;
    private final TransactionOperations transactions;
    private final JdbcClient jdbc;
    private final Mailer mailer;

    OutboxSender(Partitions partitions, TransactionOperations transactions, JdbcClient jdbc, Mailer mailer) {
        this.partitions = partitions;
        this.transactions = transactions;
        this.jdbc = jdbc;
        this.mailer = mailer;
    }

    @Scheduled(fixedDelay = 1000)
    void sendAll() {
        partitions.forEach(
                "outbox", partition -> transactions.executeWithoutResult(status -> send(partition.number())));
    }

    private void send(int partition) {
        List<Entry> entries = jdbc.sql("select id, text from outbox where mod(id, 64) = ? order by id limit 100")
                .param(partition)
                .query(Entry.class)
                .list();
        for (Entry entry : entries) {
            mailer.send(entry.text());
            jdbc.sql("delete from outbox where id = ?").param(entry.id()).update();
        }
    }
}
