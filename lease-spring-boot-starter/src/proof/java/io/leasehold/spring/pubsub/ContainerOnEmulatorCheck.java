package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.PubSubEmulator;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;

/** The listener contract on Google's emulator. Skipped where that isn't installed. */
@Tag("full")
@NullMarked
class ContainerOnEmulatorCheck extends ListenerContract {
    private static final Emulated PUB_SUB = new Emulated();

    ContainerOnEmulatorCheck() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage(CapturedOutput output) {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
        assertThat(output).contains("max-outstanding-element-count is 1000");
    }

    private static final class Emulated extends ContainerTechnology {
        private @Nullable PubSubEmulator emulator;
        private @Nullable FaultProxy network;

        PubSubEmulator emulator() {
            return Objects.requireNonNull(emulator);
        }

        @Override
        int portOf(String destination) {
            emulator().create(destination);
            return Objects.requireNonNull(network).port();
        }

        @Override
        public void publish(String destination, String text) {
            emulator().publish(destination, List.of(text));
        }

        @Override
        public void startBroker() throws IOException {
            if (network == null) {
                emulator = new PubSubEmulator();
                network = new FaultProxy(emulator.port());
            }
            network.up();
        }

        @Override
        public void stopBroker() {
            Objects.requireNonNull(network).down();
        }

        @Override
        public void close() throws IOException {
            if (network != null) {
                network.close();
                emulator().close();
            }
        }
    }
}
