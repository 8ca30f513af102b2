package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.util.StringUtils.countOccurrencesOf;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.RecipeProcesses.Term;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;

/** The recipe for MQTT, in real JVMs with Mosquitto and PostgreSQL. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "Sends signals, and starts Debian's mosquitto")
class OrderTopicTest {
    /** Each process connects to the broker's listener with its own number. */
    private static final int TESTS_LISTENER = 2;

    private static final String READING = "A reading begins in epoch ";

    @TempDir
    Path directory;

    @Test
    void aStepDownAFreezeAndAKillLoseNoMessageAndNoStandbyCommits() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher");
                var run = processes(publisher)) {
            run.start("--orders.broker=" + broker.uri(0), "--lease.ttl=4s");
            broker.awaitSubscription();
            run.start("--orders.broker=" + broker.uri(1), "--lease.ttl=4s");
            run.awaitLog(1, "Started ");
            Term first = run.awaitWorkAfter(0);

            run.stepDown(first.process());
            Term second = run.awaitWorkAfter(first.epoch());

            Term third = freezeAndThaw(run, second);

            run.kill(third.process());
            run.awaitWorkAfter(third.epoch());

            run.assertNothingIsLost();
            run.assertOnlyLeadersHaveStored();
            for (int process = 0; process < 2; process++) {
                assertThat(broker.connections(process))
                        .as("Only a new reading connects, so that no standby takes the session back")
                        .isBetween(1L, (long) countOccurrencesOf(run.log(process), READING));
            }
        }
    }

    /** Checks that the thawed process closes its client, and begins no further reading in its old term. */
    private static Term freezeAndThaw(RecipeProcesses run, Term frozen) throws IOException {
        int process = frozen.process();
        run.signal("STOP", process);
        Term successor = run.awaitWorkAfter(frozen.epoch());
        String oldTerm = READING + frozen.epoch() + ".";
        int readings = countOccurrencesOf(run.log(process), oldTerm);
        run.signal("CONT", process);
        run.await(() -> !run.hasThread(process, "lease-stream-|MQTT (Rec|Snd|Call|Ping)")
                || run.latestTerm().epoch() > successor.epoch());
        Term latest = run.awaitWorkAfter(frozen.epoch());
        assertThat(countOccurrencesOf(run.log(process), oldTerm)).isEqualTo(readings);
        return latest;
    }

    @Test
    void messagesThatWaitInTheSessionOrWhoseHandlerFailsOrWhoseBrokerRestartsAreStored() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher");
                var run = processes(publisher)) {
            try (var earlierLeader = new Client(broker, "order-service")) {
                earlierLeader.connected().subscribe("orders", 1);
            }
            run.send(50);
            run.start("--orders.broker=" + broker.uri(0), "--lease.ttl=1h", "--fail-once-at=30");

            run.assertNothingIsLost();
            assertThat(run.log(0)).contains("Failing at 30");
            assertThat(run.stored()).containsOnlyOnce(30L);
            assertThat(run.stored().stream().distinct()).containsExactlyElementsOf(run.sent());

            run.signal("STOP", 0);
            run.send(50);
            publisher.disconnect();
            broker.restart();
            run.send(10);
            run.signal("CONT", 0);

            run.assertNothingIsLost();
        }
    }

    @Test
    void aQuietTopicIsReconnectedAndKeepsItsSession() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher");
                var run = processes(publisher)) {
            run.start("--orders.broker=" + broker.uri(0), "--lease.ttl=1h", "--lease.silence-timeout=2s");
            broker.awaitSubscription();
            run.await(() -> broker.connections(0) > 1);
            run.send(10);

            run.assertNothingIsLost();
        }
    }

    private RecipeProcesses processes(Client publisher) throws SQLException {
        return new RecipeProcesses(Program.class, Database.POSTGRESQL.create(), directory, publisher::publish);
    }

    /** A client of the test, with a persistent session. */
    private static final class Client implements AutoCloseable {
        private final MqttClient client;

        Client(Mosquitto broker, String id) throws MqttException {
            client = new MqttClient(broker.uri(TESTS_LISTENER), id, new MemoryPersistence());
        }

        MqttClient connected() throws MqttException {
            if (!client.isConnected()) {
                var options = new MqttConnectOptions();
                options.setCleanSession(false);
                options.setKeepAliveInterval(0);
                // Paho counts a message as in flight for a moment after publish() has returned.
                options.setMaxInflight(1000);
                client.connect(options);
            }
            return client;
        }

        void publish(long first, long last) throws MqttException {
            for (long number = first; number <= last; number++) {
                connected().publish("orders", Long.toString(number).getBytes(UTF_8), 1, false);
            }
        }

        void disconnect() throws MqttException {
            client.disconnectForcibly(0, 0, false);
        }

        @Override
        public void close() throws MqttException {
            disconnect();
            client.close();
        }
    }

    static class Program {
        public static void main(String[] arguments) throws IOException {
            RecipeProgram.run(arguments, Program.class);
        }

        @Bean
        LeaderStream orderTopic(@Value("${orders.broker}") String broker, RecipeProgram program) {
            var recipe = new OrderTopic(broker, order -> program.store(Long.parseLong(order)));
            return reading -> {
                System.out.println(READING + reading.epoch() + ".");
                recipe.read(reading);
            };
        }
    }
}
