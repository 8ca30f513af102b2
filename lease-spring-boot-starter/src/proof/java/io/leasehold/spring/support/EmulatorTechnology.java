package io.leasehold.spring.support;

import io.leasehold.faults.FaultProxy;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Google's Pub/Sub emulator as the broker of {@link ListenerContract}. An outage cuts the applications' connections. */
@NullMarked
public abstract class EmulatorTechnology implements ListenerTechnology {
    private @Nullable PubSubEmulator emulator;
    private @Nullable FaultProxy network;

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

    @Override
    public void publish(String destination, String text) {
        emulator().publish(destination, List.of(text));
    }

    /** Creates the subscription if it doesn't exist, and returns the port at which an application reaches it. */
    public int portOf(String destination) {
        emulator().create(destination);
        return Objects.requireNonNull(network).port();
    }

    public PubSubEmulator emulator() {
        return Objects.requireNonNull(emulator);
    }
}
