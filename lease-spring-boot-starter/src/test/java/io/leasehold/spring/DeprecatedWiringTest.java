package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/** The starter doesn't call these methods, but existing applications may. */
@Tag("slow")
class DeprecatedWiringTest {
    private final LeaseStore store = MemoryStores.lease();
    private final FakeContainer orders = new FakeContainer("orders");

    @Test
    void holdingBackLetsAContainerFollowTheLease() {
        FakeContainer onStandby = new FakeContainer("orders");
        try (Replica leader = Replica.start(store, context -> context.registerBean("own", OwnWiring.class), orders)) {
            assertThat(leader.context()
                            .getBeanFactory()
                            .getBeanDefinition("leaseFollowers")
                            .getFactoryBeanName())
                    .isEqualTo("own");
            await().until(orders::isRunning);

            try (Replica standby = Replica.start(store, context -> context.registerBean(OwnWiring.class), onStandby)) {
                assertThat(standby.listeners().stopped()).containsExactly("orders");

                leader.close();

                await().until(onStandby::isRunning);
                assertThat(orders.isRunning()).isFalse();
            }
        }
    }

    @Test
    @SuppressWarnings("deprecation")
    void onWorkAndTermAtWorkReportTheTermOfACall() {
        try (Replica leader = Replica.start(store, context -> context.registerBean(Work.class), orders)) {
            await().until(orders::isRunning);
            Lease term = leader.lease().current().orElseThrow();
            LeaderOnlyPostProcessor processor = leader.context().getBean(LeaderOnlyPostProcessor.class);
            List<Lease> notified = new CopyOnWriteArrayList<>();
            processor.onWork(notified::add);

            leader.context()
                    .getBean(Work.class)
                    .run(() -> assertThat(processor.termAtWork()).isEqualTo(term));

            assertThat(notified).containsExactly(term);
            assertThat(processor.termAtWork()).isNull();
        }
    }

    static class OwnWiring {
        @Bean
        @SuppressWarnings("deprecation")
        SmartLifecycle leaseFollowers(
                ApplicationContext context,
                LeaderOnlyPostProcessor leaderOnly,
                ObjectProvider<LeaderLifecycle> leases,
                ObjectProvider<ListenerSource> sources) {
            return LeaderLifecycle.holdingBack(context, leaderOnly, leases, sources);
        }
    }

    static class Work {
        @LeaderOnly
        public void run(Runnable task) {
            task.run();
        }
    }
}
