package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.LateWork;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.PubSubServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.util.ClassUtils;

/** The listener contract, with the real client against {@link PubSubServer}. */
@NullMarked
class ContainerOnFakeCheck extends ListenerContract {
    ContainerOnFakeCheck() {
        super(new Fakes());
    }

    @Test
    @EnabledIfSystemProperty(named = "leasehold.without-integration", matches = "true")
    void springIntegrationIsAbsent() {
        assertThat(ClassUtils.isPresent("org.springframework.integration.endpoint.AbstractEndpoint", null))
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"COMMIT", "FAIL", "HIDE_FAILURE"})
    void noWorkAfterTheTermIsAcknowledged(LateWork late) {
        aMessageThatOutlivesItsTermComesAgain(late, context -> {});
    }

    /** A fake has one subscription, so each destination gets its own. */
    private static final class Fakes implements ContainerTechnology {
        private record Fake(PubSubServer server, FaultProxy network) {}

        private final Map<String, Fake> fakes = new HashMap<>();
        private boolean down;

        private synchronized Fake fakeOf(String destination) {
            return fakes.computeIfAbsent(destination, first -> {
                PubSubServer server = new PubSubServer();
                try {
                    FaultProxy network = new FaultProxy(server.port());
                    if (down) {
                        network.down();
                    }
                    return new Fake(server, network);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }

        @Override
        public int portOf(String destination) {
            return fakeOf(destination).network().port();
        }

        @Override
        public void publish(String destination, String text) {
            fakeOf(destination).server().publish(text);
        }

        @Override
        public synchronized void startBroker() throws IOException {
            down = false;
            for (Fake fake : fakes.values()) {
                fake.network().up();
            }
        }

        @Override
        public synchronized void stopBroker() {
            down = true;
            fakes.values().forEach(fake -> fake.network().down());
        }

        @Override
        public synchronized void close() throws IOException {
            for (Fake fake : fakes.values()) {
                fake.network().close();
                fake.server().close();
            }
        }
    }
}
