package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.test.TestLease;
import io.leasehold.spring.test.TestLeaseConfiguration;
import io.leasehold.spring.transaction.PatientFencingCheck;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

/** The manual's Pub/Sub containers, on a mocked client. */
@NullMarked
class OrderMessagesTest {
    private static final String TEA = "{\"number\": 1, \"text\": \"tea\"}";

    private final MockPubSub pubSub = new MockPubSub();

    @Test
    void onlyTheLeaderSubscribes() {
        List<Order> saved = new CopyOnWriteArrayList<>();
        Applications.with()
                .withPropertyValues("lease.renew-interval=100ms")
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withBean(OrderStore.class, () -> saved::add)
                .withUserConfiguration(TestLeaseConfiguration.class, OrderMessages.class)
                .run(context -> {
                    TestLease lease = context.getBean(TestLease.class);
                    assertThat(pubSub.open()).isEmpty();

                    lease.grant();
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");

                    lease.revoke();
                    assertThat(pubSub.open()).isEmpty();
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("nack");
                    assertThat(saved).containsExactly(new Order(1, "tea"));
                });
    }

    @Test
    void aReplacedLeaderCannotCommitItsMessage() {
        MockPubSub ofSuccessor = new MockPubSub();
        TestClock later = TestClock.running();
        ApplicationContextRunner instance = Applications.configured(
                        Applications.withDatabase(Manual.readme().code("sql", "orders")),
                        Manual.readme().code("yaml", "store: jdbc"))
                .withUserConfiguration(Table.class, OrderMessages.class, PatientFencingCheck.class);

        instance.withBean(PubSubTemplate.class, () -> pubSub.template).run(leader -> {
            await().until(() -> pubSub.open().contains("orders"));
            assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");
            instance.withBean(PubSubTemplate.class, () -> ofSuccessor.template)
                    .withInitializer(later::applyTo)
                    .run(successor -> {
                        // The leader's own clock doesn't move, so only the fence can stop its transaction.
                        leader.getBean(Table.class).beforeCommit(() -> {
                            later.advanceUntil(Duration.ofHours(1), successor.getBean(LeaderLease.class)::isHeld);
                            await().until(() -> ofSuccessor.open().contains("orders"));
                        });
                        String milk = "{\"number\": 2, \"text\": \"milk\"}";

                        assertThat(pubSub.deliver("orders", milk)).isEqualTo("nack");
                        assertThat(Applications.column(successor, "select text from orders", String.class))
                                .containsExactly("tea");
                        assertThat(ofSuccessor.deliver("orders", milk)).isEqualTo("ack");
                    });
        });
    }

    @Test
    void aContainerNamesItsLeaseAndTakesTheRawMessage(@TempDir Path directory) {
        List<String> booked = new CopyOnWriteArrayList<>();
        Applications.with()
                .withPropertyValues(
                        "lease.file.path=" + directory,
                        "lease.leases.payments=",
                        "lease.leases.orders.listeners=orders")
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withBean(OrderStore.class, () -> order -> {})
                .withBean(
                        PaymentMessages.Payments.class,
                        () -> (id, currency, amount) -> booked.add(id + " " + currency + " " + amount))
                .withUserConfiguration(OrderMessages.class, PaymentMessages.class)
                .run(context -> {
                    await().until(() -> pubSub.open().size() == 2);
                    assertThat(pubSub.deliver("payments", "12", Map.of("currency", "CHF")))
                            .isEqualTo("ack");
                    assertThat(booked).containsExactly("id-1 CHF 12");

                    context.getBeanProvider(LeaderLease.class).stream()
                            .filter(lease -> lease.settings().name().equals("payments"))
                            .forEach(LeaderLease::close);

                    assertThat(pubSub.open()).containsExactly("orders");
                });
    }

    static class Table implements OrderStore {
        private final JdbcClient jdbc;
        private volatile Runnable beforeCommit = () -> {};

        Table(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        public void beforeCommit(Runnable action) {
            beforeCommit = action;
        }

        @Override
        @Transactional
        public void save(Order order) {
            jdbc.sql("insert into orders values (?, ?)")
                    .params(order.number(), order.text())
                    .update();
            beforeCommit.run();
        }
    }
}
