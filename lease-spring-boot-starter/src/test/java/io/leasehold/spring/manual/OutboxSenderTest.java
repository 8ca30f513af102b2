package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partitions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The example in partitions.md, with its configuration and its table. */
class OutboxSenderTest {
    @Test
    void aSingleInstanceSendsTheEntriesOfAllPartitionsOnce() {
        Page page = Manual.page("partitions.md");
        List<String> sent = new ArrayList<>();
        Applications.configured(Applications.withDatabase(page.code("sql", "outbox")), page.code("yaml", "outbox"))
                .withBean(Mailer.class, () -> sent::add)
                .withUserConfiguration(OutboxSender.class)
                .run(context -> {
                    context.getBean(JdbcClient.class)
                            .sql("insert into outbox (id, text) values (1, 'a'), (63, 'b'), (64, 'c'), (65, 'd')")
                            .update();
                    await().until(() -> context.getBean(Partitions.class).held().size() == 64);

                    context.getBean(OutboxSender.class).sendAll();
                    context.getBean(OutboxSender.class).sendAll();

                    assertThat(sent).containsExactlyInAnyOrder("a", "b", "c", "d");
                    assertThat(Applications.column(context, "select id from outbox", Long.class))
                            .isEmpty();
                });
    }
}
