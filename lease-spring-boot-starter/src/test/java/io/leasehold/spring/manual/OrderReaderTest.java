package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import io.leasehold.spring.transaction.PatientFencingCheck;
import io.leasehold.state.LeaderState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DuplicateKeyException;

/** The README's job, with its configuration and its table. */
@ExtendWith(OutputCaptureExtension.class)
class OrderReaderTest {
    private final List<Order> feed = new ArrayList<>(List.of(new Order(1, "tea"), new Order(2, "milk")));
    private final ApplicationContextRunner instance = Applications.configured(
                    Applications.withDatabase(Manual.readme().code("sql", "orders")),
                    Manual.readme().code("yaml", "store: jdbc"))
            .withBean(
                    OrderFeed.class,
                    () -> last ->
                            feed.stream().filter(order -> order.number() > last).toList())
            .withUserConfiguration(OrderReader.class, PatientFencingCheck.class);

    @Test
    void onlyTheLeaderReadsAndTheNextOneContinuesAtTheCheckpoint(CapturedOutput output) {
        instance.run(leader -> {
            readUntilStored(leader, 1L, 2L);
            feed.add(new Order(3, "sugar"));
            instance.run(standby -> {
                standby.getBean(OrderReader.class).readOrders();
                assertThat(stored(standby)).containsExactly(1L, 2L);
            });
        });
        instance.run(successor -> {
            readUntilStored(successor, 1L, 2L, 3L);
            assertThat(successor.getBean(LeaderLease.class).requireEpoch()).isEqualTo(2);
        });

        assertThat(output).contains("Transactions of the leader: fenced", "leads with epoch 1");
    }

    @Test
    void theCheckpointIsRolledBackWithTheOrders(CapturedOutput output) {
        instance.run(leader -> {
            readUntilStored(leader, 1L, 2L);
            feed.addAll(List.of(new Order(3, "sugar"), new Order(3, "sugar")));

            assertThatThrownBy(leader.getBean(OrderReader.class)::readOrders).isInstanceOf(DuplicateKeyException.class);

            assertThat(stored(leader)).containsExactly(1L, 2L);
            assertThat(leader.getBean(LeaderState.class).get("last")).contains("2");
        });
        // This one applies, because the README asks for a database that the instances share.
        assertThat(Warnings.in(output)).allMatch(line -> line.contains("H2 in the memory of this process"));
    }

    @Test
    void aTestWithoutAStoreGetsNoWarning(CapturedOutput output) {
        Applications.configured(instance, "lease.store: none")
                .withBean(TestDetection.MARK, Object.class)
                .run(leader -> readUntilStored(leader, 1L, 2L));

        assertThat(Warnings.in(output)).isEmpty();
        assertThat(output).contains("not fenced: that is expected in a test");
    }

    @Test
    void aTestThatControlsTheLeaseGetsNoWarning(CapturedOutput output) {
        instance.withUserConfiguration(LeasesInMemory.class)
                .withBean(TestDetection.MARK, Object.class)
                .withPropertyValues("lease.renew-interval=100ms")
                .run(leader -> {
                    leader.getBean(TestLease.class).grant();
                    readUntilStored(leader, 1L, 2L);
                    leader.getBean(TestLease.class).revoke();
                });

        assertThat(Warnings.in(output)).isEmpty();
    }

    private static void readUntilStored(ApplicationContext context, Long... numbers) {
        await().until(() -> context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
        await().untilAsserted(() -> {
            context.getBean(OrderReader.class).readOrders();
            assertThat(stored(context)).containsExactly(numbers);
        });
    }

    private static List<Long> stored(ApplicationContext context) {
        return Applications.column(context, "select number from orders order by number", Long.class);
    }
}
