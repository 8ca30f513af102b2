package io.leasehold.spring.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.GreenMailUtil;
import com.icegreen.greenmail.util.ServerSetup;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeMessage;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.sshd.common.file.virtualfs.VirtualFileSystemFactory;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.keyprovider.SimpleGeneratorHostKeyProvider;
import org.apache.sshd.sftp.server.SftpSubsystemFactory;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.amqp.inbound.AmqpMessageSource;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.debezium.inbound.DebeziumMessageProducer;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.file.inbound.FileReadingMessageSource;
import org.springframework.integration.jdbc.metadata.JdbcMetadataStore;
import org.springframework.integration.mail.inbound.ImapIdleChannelAdapter;
import org.springframework.integration.mail.inbound.ImapMailReceiver;
import org.springframework.integration.mail.inbound.MailReceivingMessageSource;
import org.springframework.integration.mqtt.inbound.MqttPahoMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.inbound.Mqttv5PahoMessageDrivenChannelAdapter;
import org.springframework.integration.sftp.filters.SftpPersistentAcceptOnceFileListFilter;
import org.springframework.integration.sftp.inbound.SftpInboundFileSynchronizer;
import org.springframework.integration.sftp.inbound.SftpInboundFileSynchronizingMessageSource;
import org.springframework.integration.sftp.inbound.SftpStreamingMessageSource;
import org.springframework.integration.sftp.session.DefaultSftpSessionFactory;
import org.springframework.integration.sftp.session.SftpRemoteFileTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

/** The sources that get a startup warning, and its remedies on a mail server and an SFTP server. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RiskySourcesTest {
    private static final String WARNING = "Listener orders follows the lease. ";
    private static final String HOST = "127.0.0.1";
    private static final List<String> ORDERS =
            IntStream.range(0, 10).mapToObj(number -> "order-" + number).toList();

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final GreenMail mail = new GreenMail(new ServerSetup(0, HOST, ServerSetup.PROTOCOL_IMAP));
    private final SshServer sftp = SshServer.setUpDefaultServer();
    private final List<DefaultSftpSessionFactory> clients = new CopyOnWriteArrayList<>();

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
            .generateUniqueName(true)
            .setType(EmbeddedDatabaseType.H2)
            .addScript("org/springframework/integration/jdbc/schema-h2.sql")
            .build();

    @TempDir
    private Path temporary;

    @AfterEach
    void stopServers() throws Exception {
        for (DefaultSftpSessionFactory client : clients) {
            client.destroy();
        }
        mail.stop();
        sftp.stop(true);
    }

    private Path newDirectory() {
        try {
            return Files.createTempDirectory(temporary, "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path ordersInFiles() throws IOException {
        Path directory = newDirectory();
        for (String order : ORDERS) {
            Files.writeString(directory.resolve(order), order);
        }
        return directory;
    }

    private void startMail() {
        mail.start();
        var user = mail.setUser("shop@localhost", "shop", "secret");
        ORDERS.forEach(order -> user.deliver(GreenMailUtil.createTextEmail(
                "shop@localhost", "a@localhost", order, "", mail.getImap().getServerSetup())));
    }

    private ImapMailReceiver receiver(int fetchSize) {
        var receiver = new ImapMailReceiver(
                "imap://shop:secret@" + HOST + ":" + mail.getImap().getPort() + "/INBOX");
        receiver.setMaxFetchSize(fetchSize);
        return receiver;
    }

    private Consumer<GenericApplicationContext> pollingMail(int fetchSize, int perPoll, Consumer<Object> handler) {
        ImapMailReceiver receiver = receiver(fetchSize);
        return Flows.polling(
                        new MailReceivingMessageSource(receiver),
                        Pollers.fixedDelay(5).maxMessagesPerPoll(perPoll),
                        handler)
                .andThen(context -> context.registerBean(ImapMailReceiver.class, () -> receiver));
    }

    private void startSftp() throws IOException {
        sftp.setHost(HOST);
        sftp.setKeyPairProvider(new SimpleGeneratorHostKeyProvider());
        sftp.setPasswordAuthenticator((user, password, session) -> true);
        sftp.setSubsystemFactories(List.of(new SftpSubsystemFactory()));
        sftp.setFileSystemFactory(new VirtualFileSystemFactory(ordersInFiles()));
        sftp.start();
    }

    private DefaultSftpSessionFactory sessions() {
        var sessions = new DefaultSftpSessionFactory();
        sessions.setHost(HOST);
        sessions.setPort(sftp.getPort());
        sessions.setUser("shop");
        sessions.setPassword("secret");
        sessions.setAllowUnknownKeys(true);
        clients.add(sessions);
        return sessions;
    }

    private SftpPersistentAcceptOnceFileListFilter sharedFilter() {
        var seen = new JdbcMetadataStore(database);
        seen.afterPropertiesSet();
        return new SftpPersistentAcceptOnceFileListFilter(seen, "");
    }

    private MessageSource<File> downloading(int fetchSize) {
        var synchronizer = new SftpInboundFileSynchronizer(sessions());
        synchronizer.setRemoteDirectory("/");
        synchronizer.setFilter(sharedFilter());
        var source = new SftpInboundFileSynchronizingMessageSource(synchronizer);
        source.setLocalDirectory(newDirectory().toFile());
        source.setMaxFetchSize(fetchSize);
        return source;
    }

    private static Consumer<GenericApplicationContext> polling(MessageSource<?> source, Consumer<Object> handler) {
        return Flows.polling(source, Pollers.fixedDelay(5), handler);
    }

    private static String consume(Object payload) {
        try {
            if (payload instanceof InputStream stream) {
                try (stream) {
                    return new String(stream.readAllBytes(), UTF_8);
                }
            } else if (payload instanceof File file) {
                Files.delete(file.toPath());
                return file.getName();
            }
            return ((MimeMessage) payload).getSubject();
        } catch (IOException | MessagingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The first leader stops during its third order, and its successor has to get the rest. */
    private void handOver(Stop stop, Function<Consumer<Object>, Consumer<GenericApplicationContext>> flow) {
        try (Hold hold = new Hold(3)) {
            Consumer<Object> handler = payload -> {
                hold.pass();
                handled.add(consume(payload));
            };
            try (SteppedLeader first = new SteppedLeader(flow.apply(handler))) {
                hold.awaitBlocked();
                first.begin(stop);
                first.assertWaitsFor(Duration.ofMinutes(1));
                hold.open();
                first.awaitStopped();
            }
            try (SteppedLeader successor = new SteppedLeader(flow.apply(handler))) {
                await().until(() -> handled.size() >= ORDERS.size());
            }
        }
        assertThat(handled).containsExactlyInAnyOrderElementsOf(ORDERS);
    }

    /** Starts no source. */
    private static void standBy(Consumer<GenericApplicationContext> flow) {
        standBy(flow, "orders");
    }

    private static void standBy(Consumer<GenericApplicationContext> flow, String listeners) {
        Replica.start(
                        MemoryStores.lease(),
                        flow.andThen(context -> TestPropertyValues.of(
                                        "lease.listeners=" + listeners, "lease.candidate=false")
                                .applyTo(context)))
                .close();
    }

    private static void standBy(MessageProducerSupport adapter) {
        standBy(Flows.of(
                () -> IntegrationFlow.from(adapter).handle(message -> {}).get()));
    }

    @ParameterizedTest
    @EnumSource(names = {"STEP_DOWN", "SHUTDOWN"})
    void aPollWithoutALimitHandlesAllFetchedMails(Stop stop, CapturedOutput log) {
        startMail();

        handOver(stop, handler -> pollingMail(-1, -1, handler));

        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void fetchingOneMailLosesNone(CapturedOutput log) {
        startMail();

        handOver(Stop.SHUTDOWN, handler -> pollingMail(1, 1, handler));

        assertThat(log).doesNotContain(WARNING);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void aPollWithoutALimitHandlesAllMarkedRemoteFiles(int fetchSize, CapturedOutput log) throws IOException {
        startSftp();

        handOver(
                Stop.SHUTDOWN,
                handler -> Flows.inExecutor(
                        downloading(fetchSize), Pollers.fixedDelay(5).maxMessagesPerPoll(-1), handler));

        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void streamingLosesNoFile(CapturedOutput log) throws IOException {
        startSftp();

        handOver(Stop.SHUTDOWN, handler -> {
            var source = new SftpStreamingMessageSource(new SftpRemoteFileTemplate(sessions()));
            source.setRemoteDirectory("/");
            source.setFilter(sharedFilter());
            // The SFTP client fails if Spring interrupts it.
            return Flows.inExecutor(source, Pollers.fixedDelay(5), handler);
        });

        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void aStreamedFileIsMarkedForAllInstancesOnlyByASharedFilter() throws IOException {
        startSftp();
        var source = new SftpStreamingMessageSource(new SftpRemoteFileTemplate(sessions()));
        assertThat(SharedMarks.areSetBy(source)).isFalse();

        source.setFilter(sharedFilter());

        assertThat(SharedMarks.areSetBy(source)).isTrue();
    }

    @Test
    void readingOneFileAndDeletingItLosesNone(CapturedOutput log) throws IOException {
        Path directory = ordersInFiles();

        handOver(Stop.SHUTDOWN, handler -> {
            var source = new FileReadingMessageSource(1);
            source.setDirectory(directory.toFile());
            return polling(source, handler);
        });

        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void deletingEachFileLosesNoneWithoutASharedFilter() throws IOException {
        Path directory = ordersInFiles();

        handOver(Stop.SHUTDOWN, handler -> {
            var source = new FileReadingMessageSource();
            source.setDirectory(directory.toFile());
            return polling(source, handler);
        });
    }

    @Test
    void aDirectoryThatQueuesFilesIsReported(CapturedOutput log) {
        var source = new FileReadingMessageSource();
        source.setDirectory(temporary.toFile());

        standBy(polling(source, file -> {}));

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.FILES.warning());
    }

    /** Spring Integration 7 passes all remote files through the filter, whatever the fetch size. */
    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void downloadingIsReported(int fetchSize, CapturedOutput log) throws IOException {
        startSftp();

        standBy(polling(downloading(fetchSize), file -> {}));

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.REMOTE_FILES.warning());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void fetchingSeveralMailsIsReportedIfThePollHasALimit(int perPoll, CapturedOutput log) {
        startMail();

        standBy(pollingMail(5, perPoll, message -> {}));

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.MAIL.warning());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConsumerThatStopsApartFromItsPollerIsReported(boolean sameRole, CapturedOutput log) {
        standBy(
                Flows.of(() -> IntegrationFlow.fromSupplier(
                                () -> "order",
                                adapter -> adapter.id("orders.poller")
                                        .poller(Pollers.fixedDelay(5))
                                        .role(sameRole ? "handlers" : "pollers"))
                        .handle(message -> {}, consumer -> consumer.role("handlers"))
                        .get()),
                "*");

        assertThat(log.getOut().contains("It doesn't wait for its poller 'orders.poller'"))
                .isEqualTo(!sameRole);
    }

    @Test
    void aConsumerMayStopApartFromThePollerOfABrokerThatRedelivers(CapturedOutput log) {
        var source = new AmqpMessageSource(mock(ConnectionFactory.class), "orders");
        standBy(
                Flows.of(() -> IntegrationFlow.from(
                                source,
                                adapter -> adapter.id("orders.poller")
                                        .poller(Pollers.fixedDelay(5))
                                        .role("pollers"))
                        .handle(message -> {}, consumer -> consumer.role("handlers"))
                        .get()),
                "*");

        assertThat(log).doesNotContain("It doesn't wait for its poller");
    }

    @Test
    void imapIdleIsReported(CapturedOutput log) {
        startMail();

        standBy(new ImapIdleChannelAdapter(receiver(-1)));

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.IMAP_IDLE.warning());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @SuppressWarnings("removal")
    void pahosAdaptersAreReported(int version, CapturedOutput log) {
        // A standby's adapter doesn't connect.
        String url = "tcp://broker.invalid";

        standBy(
                version == 3
                        ? new MqttPahoMessageDrivenChannelAdapter(url, "shop", "orders")
                        : new Mqttv5PahoMessageDrivenChannelAdapter(url, "shop", "orders"));

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.PAHO.warning());
    }

    @Test
    void debeziumsAdapterIsReportedAlsoAsASubclass(CapturedOutput log) {
        standBy(new DebeziumMessageProducer() {});

        assertThat(log).containsOnlyOnce(WARNING).contains(WARNING + RiskySource.DEBEZIUM.warning());
    }
}
