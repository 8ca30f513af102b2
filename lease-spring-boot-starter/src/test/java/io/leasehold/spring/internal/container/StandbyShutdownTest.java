package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/** A standby's context stops while a container that ran without the lease is still stopping. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class StandbyShutdownTest {
    private static final String WARNING = "listeners [orders] were started on this standby";

    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease leader = new LeaderLease(Replica.SETTINGS, store, null);
    private final CompletableFuture<Runnable> stopCallback = new CompletableFuture<>();
    private final FakeContainer container = new FakeContainer("orders").onStop(stopCallback::complete);
    private final Client client = new Client();

    @BeforeEach
    void startLeader() {
        leader.start();
        await().until(leader::isHeld);
    }

    @AfterEach
    void closeLeader() {
        leader.close();
    }

    static Stream<Named<Consumer<ConfigurableApplicationContext>>> stops() {
        return Stream.of(
                Named.of("stop", ConfigurableApplicationContext::stop),
                Named.of("pause", ConfigurableApplicationContext::pause),
                Named.of("close", ConfigurableApplicationContext::close));
    }

    @ParameterizedTest
    @MethodSource("stops")
    @Tag("slow")
    void theClientStopsAfterTheContainer(Consumer<ConfigurableApplicationContext> stop, CapturedOutput output) {
        try (Replica standby = startStandby(context -> {})) {
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> stop.accept(standby.context()));
            await().until(() -> standby.lease().status().phase() == Phase.CLOSED);
            Renewals.awaitSome(leader);
            assertThat(client.isRunning()).isTrue();

            stopCallback.join().run();
            stopped.join();
            assertThat(client.isRunning()).isFalse();
            assertThat(output).doesNotContain(WARNING);
        }
    }

    @Test
    void theClientWaitsWithoutADrainTimeout() {
        try (Replica standby = startStandby(TestPropertyValues.of("lease.drain-timeout=0")::applyTo)) {
            CompletableFuture<Void> closed = CompletableFuture.runAsync(standby::close);
            await().until(() -> standby.lease().status().phase() == Phase.CLOSED);
            Renewals.awaitSome(leader);
            assertThat(client.isRunning()).isTrue();

            stopCallback.join().run();
            closed.join();
        }
    }

    @Test
    @Tag("slow")
    void aContainerThatDoesNotStopIsReportedAfterTheDrainTimeout(CapturedOutput output) {
        startStandby(Replica::shortDrain).close();

        assertThat(client.isRunning()).isFalse();
        assertThat(output).containsOnlyOnce(WARNING);
    }

    private Replica startStandby(Consumer<ConfigurableApplicationContext> customizer) {
        Replica standby = Replica.start(
                store,
                context -> {
                    customizer.accept(context);
                    context.registerBean(Client.class, () -> client);
                },
                container);
        container.start();
        await().until(stopCallback::isDone);
        return standby;
    }

    /** Has the phase of a connection factory. */
    private static final class Client implements SmartLifecycle {
        private volatile boolean running;

        @Override
        public int getPhase() {
            return 0;
        }

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }
}
