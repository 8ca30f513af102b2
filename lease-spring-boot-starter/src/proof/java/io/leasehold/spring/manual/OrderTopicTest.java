package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;
import static org.springframework.util.StringUtils.countOccurrencesOf;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.RecipeProcesses.Term;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The recipe for MQTT, in real JVMs with Mosquitto and PostgreSQL. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "Sends signals, and starts Debian's mosquitto")
class OrderTopicTest {
    /** Each process connects to the broker's listener with its own number. */
    private static final int TESTS_LISTENER = 2;

    private static final String READING = "A reading begins in epoch ";

    private static final int CONNECT = 0x10;
    private static final int PINGREQ = 0xc0;
    private static final byte[] CONNACK = {0x20, 2, 0, 0};
    private static final byte[] PINGRESP = {(byte) 0xd0, 0};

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
            beginSession(broker);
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

    /** Paho queues ten messages. The slow one also outlasts the timeout of the subscription, whose answer comes behind it. */
    @Test
    void aMessageThatOutlastsSeveralPingsDoesNotBlockTheMessagesBehindIt() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher");
                var run = processes(publisher)) {
            beginSession(broker);
            run.send(30);
            run.start(
                    "--orders.broker=" + broker.uri(0),
                    "--lease.ttl=1h",
                    "--orders.timeout-seconds=1",
                    "--slow-at=1",
                    "--broker-log=" + broker.log());

            run.assertNothingIsLost();
            assertThat(run.log(0)).contains("Slow at 1");
        }
    }

    @Test
    void aBrokerThatHangsDuringTheConnectFailsEachReadingUntilItAnswers() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher");
                var run = processes(publisher)) {
            beginSession(broker);
            run.send(10);
            broker.signal("STOP");
            run.start("--orders.broker=" + broker.uri(0), "--lease.ttl=1h", "--orders.timeout-seconds=1");

            run.awaitLog(0, "attempt 2 of 5: read() threw org.eclipse.paho.client.mqttv3.MqttException");
            broker.signal("CONT");

            run.assertNothingIsLost();
        }
    }

    /** Mosquitto can't be made to answer pings and ignore a subscription, so the test is the broker. */
    @Test
    void aBrokerThatIgnoresTheSubscriptionFailsTheReadingAndIsDisconnected() throws Exception {
        try (var broker = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            var served = new FutureTask<>(() -> answerConnectAndPings(broker));
            Thread.startVirtualThread(served);
            var recipe = new OrderTopic("tcp://127.0.0.1:" + broker.getLocalPort(), 1, mock(), mock(), mock());
            LeaderStream.Reading reading = mock();
            var read = new FutureTask<>(() -> {
                recipe.read(reading);
                return null;
            });
            Thread.startVirtualThread(read);

            assertThat(read)
                    .failsWithin(RecipeProcesses.PATIENCE)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(MqttException.class);
            assertThat(served).succeedsWithin(RecipeProcesses.PATIENCE);
            verifyNoInteractions(reading);
        }
    }

    /** Returns the number of packets once the client has disconnected. Each of them is shorter than 128 bytes. */
    private static int answerConnectAndPings(ServerSocket broker) throws IOException {
        int packets = 0;
        try (Socket client = broker.accept()) {
            InputStream input = client.getInputStream();
            for (int type = input.read(); type >= 0; type = input.read(), packets++) {
                input.skipNBytes(input.read());
                if (type == CONNECT) client.getOutputStream().write(CONNACK);
                if (type == PINGREQ) client.getOutputStream().write(PINGRESP);
            }
        } catch (SocketException reset) {
            // The client has closed its socket before it read an answer.
        }
        return packets;
    }

    @Test
    void anUnreadableMessageIsAcknowledgedOnlyOnceItIsSetAsideAndAFailedOneIsNotSetAside() throws Exception {
        byte[] unreadable = {0, (byte) 0xff, 'x'};
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher")) {
            String url = Database.POSTGRESQL.create();
            var jdbc = JdbcClient.create(new DriverManagerDataSource(url));
            try (var run = new RecipeProcesses(Program.class, url, directory, publisher::publish)) {
                beginSession(broker);
                publisher.connected().publish("orders", unreadable, 1, false);
                run.send(10);
                run.start("--orders.broker=" + broker.uri(0), "--lease.ttl=1h", "--reject-once-at=5");

                run.awaitLog(0, "an event failed with");
                assertThat(run.log(0)).contains("relation \"unreadable_messages\" does not exist");
                assertThat(broker.acknowledgements("order-service")).isZero();
                jdbc.sql(Manual.page("streams.md").code("sql", "unreadable_messages"))
                        .update();

                run.assertNothingIsLost();
                run.await(() ->
                        broker.acknowledgements("order-service") > run.sent().size());
                assertThat(run.log(0)).contains("Rejecting 5");
                assertThat(jdbc.sql("select distinct payload from unreadable_messages")
                                .query((row, index) -> row.getBytes(1))
                                .list())
                        .containsExactly(unreadable);
            }
        }
    }

    @Test
    void anUnreadableMessageThatAnEndedReadingRefusesIsNotAcknowledged() throws Exception {
        try (var broker = new Mosquitto(directory, 3);
                var publisher = new Client(broker, "publisher")) {
            beginSession(broker);
            publisher.publish(1, 1);
            JdbcClient jdbc = mock();
            OrderParser parser = _ -> {
                throw new IllegalArgumentException();
            };
            var recipe = new OrderTopic(broker.uri(0), 600, parser, mock(), jdbc);
            LeaderStream.Reading ended = mock();
            doThrow(new CancellationException()).when(ended).handle(any());

            // The second reading is refused only if the broker sends the message again.
            for (int reading = 0; reading < 2; reading++) {
                assertThatExceptionOfType(CancellationException.class).isThrownBy(() -> recipe.read(ended));
            }

            assertThat(broker.acknowledgements("order-service")).isZero();
            verifyNoInteractions(jdbc);
        }
    }

    @Test
    void theManualPrintsTheRecipeWithAllImports() throws IOException {
        String source = Files.readString(Path.of("src/proof/java/io/leasehold/spring/manual/OrderTopic.java"));

        assertThat(Manual.page("streams.md").code("java", "class OrderTopic"))
                .isEqualTo(source.substring(source.indexOf("import ")));
    }

    private static void beginSession(Mosquitto broker) throws MqttException {
        try (var earlierLeader = new Client(broker, "order-service")) {
            earlierLeader.connected().subscribe("orders", 1);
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

        /** Spring creates the recipe as it would a component, but the bean is a stream that logs each reading. */
        @Bean
        LeaderStream orderTopic(ApplicationContext context) {
            OrderTopic recipe = context.getAutowireCapableBeanFactory().createBean(OrderTopic.class);
            return reading -> {
                System.out.println(READING + reading.epoch() + ".");
                recipe.read(reading);
            };
        }

        @Bean
        OrderParser parser() {
            return payload -> new Order(Long.parseLong(new String(payload, UTF_8)), "");
        }

        /** Rejects an order with the parser's type of exception. */
        @Bean
        OrderStore orders(
                RecipeProgram program,
                @Value("${reject-once-at:0}") long rejectAt,
                @Value("${slow-at:0}") long slowAt,
                @Value("${broker-log:}") String brokerLog) {
            var rejected = new AtomicBoolean();
            return order -> {
                if (order.number() == rejectAt && !rejected.getAndSet(true)) {
                    throw new IllegalArgumentException("Rejecting " + rejectAt);
                }
                if (order.number() == slowAt) {
                    System.out.println("Slow at " + slowAt);
                    awaitPingsOrDisconnect(Path.of(brokerLog));
                }
                program.store(order.number());
            };
        }

        /** If a slow machine loses the connection, the message comes again. */
        private static void awaitPingsOrDisconnect(Path log) {
            await().atMost(RecipeProcesses.PATIENCE).until(() -> {
                String all = Files.readString(log);
                String connection = all.substring(all.lastIndexOf(" as order-service "));
                return countOccurrencesOf(connection, "Received PINGREQ from order-service") >= 4
                        || connection.contains("Client order-service ");
            });
        }
    }
}
