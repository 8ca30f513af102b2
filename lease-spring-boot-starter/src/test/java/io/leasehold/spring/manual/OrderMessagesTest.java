package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.ContainersMustStop;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import io.leasehold.spring.transaction.PatientFencingCheck;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

/** The manual's Pub/Sub containers, on a mocked client. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class OrderMessagesTest {
    private static final String TEA = "{\"number\": 1, \"text\": \"tea\"}";

    private final MockPubSub pubSub = new MockPubSub();

    @RegisterExtension
    final ContainersMustStop mustStop = new ContainersMustStop();

    @Test
    void onlyTheLeaderSubscribes(CapturedOutput output) {
        List<Order> saved = new CopyOnWriteArrayList<>();
        Applications.with()
                .withInitializer(mustStop)
                .withPropertyValues("lease.renew-interval=100ms")
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withBean(OrderStore.class, () -> saved::add)
                .withUserConfiguration(LeasesInMemory.class, OrderMessages.class)
                .run(context -> {
                    TestLease lease = context.getBean(TestLease.class);
                    assertThat(pubSub.open()).isEmpty();

                    lease.grant();
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");

                    lease.revoke();
                    assertThat(pubSub.open()).isEmpty();
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("nack");
                    assertThat(saved).containsExactly(new Order(1, "tea"));
                    assertThat(output.getOut().lines().filter(line -> line.contains("the listener containers")))
                            .satisfiesExactly(
                                    line -> assertThat(line).contains("INFO", "starting", "[orders]"),
                                    line -> assertThat(line).contains("INFO", "stopping", "[orders]"));
                });
        assertThat(Warnings.in(output)).isEmpty();
    }

    @Test
    void theFileLeaseMovesTheContainerToTheStandby(@TempDir Path directory, CapturedOutput output) {
        MockPubSub ofStandby = new MockPubSub();
        TestClock clock = TestClock.running();
        ApplicationContextRunner instance = withFileLease(directory).withInitializer(clock::applyTo);

        instance.withBean(PubSubTemplate.class, () -> pubSub.template).run(leader -> {
            await().until(() -> pubSub.open().contains("orders"));
            instance.withBean(PubSubTemplate.class, () -> ofStandby.template).run(standby -> {
                assertThat(scrape(standby)).contains("lease_role{name=\"orders\"} 0.0");
                assertThat(ofStandby.open()).isEmpty();
                assertThat(Warnings.in(output)).isEmpty();

                leader.getBean(LeaderLifecycle.class).stop();

                assertThat(pubSub.open()).isEmpty();
                clock.advanceUntilHeld(standby.getBean(LeaderLease.class));
                await().until(() -> ofStandby.open().contains("orders"));
                assertThat(ofStandby.deliver("orders", TEA)).isEqualTo("ack");
                assertThat(scrape(standby)).contains("lease_role{name=\"orders\"} 1.0");
            });
        });
    }

    @Test
    void theGaugeRisesIfTheLeaseFileIsUnreadable(@TempDir Path directory) {
        TestClock clock = TestClock.stopped();
        withFileLease(directory)
                .withInitializer(clock::applyTo)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .run(leader -> {
                    await().until(() -> pubSub.open().contains("orders"));
                    assertThat(scrape(leader)).contains("lease_renew_unverified{name=\"orders\"} 0.0");

                    Files.writeString(directory.resolve("term-1.json"), "damaged");
                    clock.advance(leader.getBean(LeaderLease.class).settings().renewInterval());
                    clock.advanceUntil(
                            Duration.ofSeconds(1),
                            () -> scrape(leader).contains("lease_renew_unverified{name=\"orders\"} 1.0"));

                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");
                });
    }

    @Test
    void aTestWithoutAStoreNeedsNoVolume(@TempDir Path root, CapturedOutput output) {
        // A Linux host may really have that volume.
        withFileLease(OS.WINDOWS.isCurrentOs() ? Path.of("/mnt/shared/orders") : root.resolve("mnt/shared/orders"))
                .withPropertyValues("lease.store=none")
                .withBean(TestDetection.MARK, Object.class)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    await().until(() -> pubSub.open().contains("orders"));
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");
                });
        assertThat(root).isEmptyDirectory();
        assertThat(Warnings.in(output)).isEmpty();
    }

    @Test
    void anotherApplicationOnTheQuickstartsLeaseIsWarned(@TempDir Path directory, CapturedOutput output) {
        String quickstart = Page.read(Manual.ROOT.resolve("sample-app/quickstart/src/main/resources/application.yml"))
                .text()
                .replace("${java.io.tmpdir}/orders", directory.toString());

        Applications.configured(Applications.with(), quickstart)
                .withPropertyValues("lease.renew-interval=100ms")
                .run(leader -> {
                    await().until(leader.getBean(LeaderLease.class)::isHeld);
                    withFileLease(directory)
                            .withPropertyValues("lease.renew-interval=100ms")
                            .withBean(PubSubTemplate.class, () -> pubSub.template)
                            .run(other -> await().untilAsserted(() ->
                                    assertThat(output).contains("it is held by another application, orders")));
                });
    }

    /** The README's first example, in another directory. */
    private ApplicationContextRunner withFileLease(Path directory) {
        return Applications.configured(
                        Applications.with(
                                "micrometer.metrics.autoconfigure.MetricsAutoConfiguration",
                                "micrometer.metrics.autoconfigure.export.prometheus"),
                        Manual.readme().code("yaml", "file:").replace("/mnt/shared/orders", directory.toString()))
                .withInitializer(mustStop)
                .withBean(OrderStore.class, () -> order -> {})
                .withUserConfiguration(OrderMessages.class);
    }

    private static String scrape(ApplicationContext context) {
        return context.getBean(PrometheusMeterRegistry.class).scrape();
    }

    @Test
    void aReplacedLeaderCannotCommitItsMessage() {
        MockPubSub ofSuccessor = new MockPubSub();
        TestClock later = TestClock.running();
        ApplicationContextRunner instance = Applications.configured(
                        Applications.withDatabase(Manual.readme().code("sql", "orders")),
                        Manual.readme().code("yaml", "store: jdbc"))
                .withInitializer(mustStop)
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
    void aMessageThatArrivesTwiceIsStoredOnce() {
        Page page = Manual.page("pubsub.md");
        Applications.configured(Applications.withDatabase(page.code("sql", "orders")), page.code("yaml", "store: jdbc"))
                .withInitializer(mustStop)
                .withUserConfiguration(OrderTable.class, OrderMessages.class, PatientFencingCheck.class)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .run(context -> {
                    await().until(() -> pubSub.open().contains("orders"));

                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");
                    assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");

                    assertThat(Applications.column(context, "select text from orders", String.class))
                            .containsExactly("tea");
                });
    }

    @Test
    void aContainerNamesItsLeaseAndTakesTheRawMessage(@TempDir Path directory) {
        List<String> booked = new CopyOnWriteArrayList<>();
        Applications.with()
                .withInitializer(mustStop)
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
