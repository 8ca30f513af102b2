package io.leasehold.spring.internal.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Workers;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.state.StateFenceException;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** A Pub/Sub handler calls a running job. It only logs failures, so a failed call would lose the message. */
@NullMarked
class WaitingMessageTest {
    static class Shop {
        final MockPubSub pubSub = new MockPubSub();

        // javac warns of serializable lambdas in a package named "internal".
        @SuppressWarnings("serial")
        @Bean
        PubSubListenerContainer orders(
                @Qualifier("job") Runnable job, DataSource database, TransactionTemplate transactions) {
            return new PubSubListenerContainer(pubSub.template, "orders", String.class, order -> {
                try {
                    transactions.executeWithoutResult(status -> {
                        new JdbcTemplate(database).update("insert into orders values (?)", order);
                        job.run();
                    });
                } catch (NotHolderException | StateFenceException refused) {
                    throw refused;
                } catch (RuntimeException e) {
                    LoggerFactory.getLogger(Shop.class).warn("Discarding an order", e);
                }
            });
        }
    }

    @Test
    void aMessageThatFindsTheJobRunningCommitsOnce() {
        try (JobCluster cluster = new JobCluster()) {
            cluster.stopLeaseClocks();
            cluster.jdbc().execute("create table orders (text varchar(10))");
            JobCluster.Instance leader = cluster.lead("01 00:00", OverlapTest.Cron.class, Shop.class);
            MockPubSub pubSub = leader.context().getBean(Shop.class).pubSub;
            Lease term = leader.lease().current().orElseThrow();
            cluster.inEachRun(() -> await().until(term::isSurrendering));
            Workers.SHARED.execute(leader.context().getBean("job", Runnable.class));
            await().until(() -> cluster.attempts().size() == 1);
            assertThat(pubSub.deliver("orders", "tea")).isEqualTo("ack");

            leader.stop();

            assertThat(cluster.runs()).hasSize(2);
            assertThat(cluster.jdbc().queryForList("select text from orders", String.class))
                    .containsExactly("tea");
        }
    }
}
