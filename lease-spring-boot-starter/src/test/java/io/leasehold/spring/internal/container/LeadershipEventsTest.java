package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.annotation.Order;

@ExtendWith(OutputCaptureExtension.class)
class LeadershipEventsTest {
    private final TestClock clock = TestClock.running();
    private final LeaseStore store = MemoryStores.lease();
    private final FakeContainer container = new FakeContainer("container");
    private final List<Object> received = new CopyOnWriteArrayList<>();
    private final ApplicationListener<PayloadApplicationEvent<Object>> recorder =
            ApplicationListener.forPayload(received::add);

    @Test
    void aListenerThatThrowsStopsNoOtherAndTheLeaseExpires(CapturedOutput output) throws LeaseStoreException {
        try (Replica replica = Replica.start(
                store,
                context -> {
                    clock.applyTo(context);
                    context.registerBean(Failing.class);
                },
                container)) {
            await().until(container::isRunning);

            replica.lease().rest(Duration.ofDays(365));
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
            clock.advanceUntil(() -> replica.lease().status().phase() == Phase.STANDBY);

            assertThat(replica.events().published())
                    .hasExactlyElementsOfTypes(LeadershipAcquired.class, LeadershipLost.class);
            assertThat(container.isRunning()).isFalse();
            assertThat(Objects.requireNonNull(store.read().record()).released()).isFalse();
            await().untilAsserted(() -> assertThat(output).contains("can't stop", "the lease expires instead"));
        }
    }

    @Test
    void theReleaseWaitsForTheListenersOfAnAsynchronousMulticaster() throws LeaseStoreException {
        List<Runnable> queued = new CopyOnWriteArrayList<>();
        SimpleApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster();
        multicaster.setTaskExecutor(queued::add);
        multicaster.addApplicationListener(recorder);
        try (Replica unused = Replica.start(
                store,
                context -> context.registerBean(
                        "applicationEventMulticaster", ApplicationEventMulticaster.class, () -> multicaster),
                container)) {
            await().until(container::isRunning);
        }

        assertThat(received).hasExactlyElementsOfTypes(LeadershipLost.class);
        assertThat(Objects.requireNonNull(store.read().record()).released()).isTrue();
    }

    @Test
    void aListenerBeanOfAParentContextIsCalledOnce() {
        try (GenericApplicationContext parent = new AnnotationConfigApplicationContext(Recorder.class)) {
            try (Replica unused = Replica.start(store, context -> context.setParent(parent), container)) {
                await().until(container::isRunning);
            }

            assertThat(parent.getBean(Recorder.class).lost).hasSize(1);
        }
    }

    static class Recorder implements ApplicationListener<PayloadApplicationEvent<LeadershipLost>> {
        private final List<LeadershipLost> lost = new CopyOnWriteArrayList<>();

        @Override
        public void onApplicationEvent(PayloadApplicationEvent<LeadershipLost> event) {
            lost.add(event.getPayload());
        }
    }

    static class Failing {

        @Order(0)
        @EventListener
        void on(LeadershipLost event) {
            throw new IllegalStateException("can't stop");
        }
    }
}
