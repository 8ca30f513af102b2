package io.leasehold.spring.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.GreenMailUtil;
import com.icegreen.greenmail.util.ServerSetup;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import jakarta.mail.Flags;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.search.AndTerm;
import jakarta.mail.search.FlagTerm;
import jakarta.mail.search.NotTerm;
import jakarta.mail.search.SubjectTerm;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.mail.inbound.ImapMailReceiver;
import org.springframework.integration.mail.inbound.MailReceivingMessageSource;
import org.springframework.integration.sftp.filters.SftpPersistentAcceptOnceFileListFilter;
import org.springframework.integration.sftp.inbound.SftpInboundFileSynchronizer;
import org.springframework.integration.sftp.inbound.SftpInboundFileSynchronizingMessageSource;
import org.springframework.integration.sftp.inbound.SftpStreamingMessageSource;
import org.springframework.integration.sftp.session.DefaultSftpSessionFactory;
import org.springframework.integration.sftp.session.SftpRemoteFileTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** What a stop does with the mails and downloads that a source has fetched, on a mail server and an SFTP server. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RemoteSourcesTest {
    private static final String HOST = "127.0.0.1";
    private static final List<String> ORDERS =
            IntStream.range(0, 10).mapToObj(number -> "order-" + number).toList();

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final GreenMail mail = new GreenMail(new ServerSetup(0, HOST, ServerSetup.PROTOCOL_IMAP));
    private final SshServer sftp = SshServer.setUpDefaultServer();
    private final List<DefaultSftpSessionFactory> clients = new CopyOnWriteArrayList<>();

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = Flows.newDatabase();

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
        return new SftpPersistentAcceptOnceFileListFilter(Flows.sharedStore(database), "");
    }

    private MessageSource<File> downloading(int fetchSize, boolean deletes) {
        var synchronizer = new SftpInboundFileSynchronizer(sessions());
        synchronizer.setRemoteDirectory("/");
        synchronizer.setDeleteRemoteFiles(deletes);
        if (!deletes) {
            synchronizer.setFilter(sharedFilter());
        }
        var source = new SftpInboundFileSynchronizingMessageSource(synchronizer);
        source.setLocalDirectory(newDirectory().toFile());
        source.setMaxFetchSize(fetchSize);
        return source;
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
                hold.passInterruptibly();
                handled.add(consume(payload));
            };
            try (SteppedLeader first = new SteppedLeader(flow.apply(handler))) {
                hold.awaitBlocked();
                first.begin(stop);
                first.assertWaitsFor(Duration.ofMinutes(1));
                hold.open();
                first.awaitStopped();
            }
            try (SteppedLeader _ = new SteppedLeader(flow.apply(handler))) {
                await().until(() -> handled.size() >= ORDERS.size());
            }
        }
        assertThat(handled).containsExactlyInAnyOrderElementsOf(ORDERS);
    }

    @ParameterizedTest
    @CsvSource({"STEP_DOWN, -1, -1", "SHUTDOWN, -1, -1", "PAUSE, 5, -1", "SHUTDOWN, 1, 1"})
    void noFetchedMailIsLost(Stop stop, int fetchSize, int perPoll) {
        startMail();

        handOver(stop, handler -> pollingMail(fetchSize, perPoll, handler));
    }

    @Test
    void aStopFetchesNoFurtherMails() {
        startMail();
        try (Hold hold = new Hold(1);
                SteppedLeader leader = new SteppedLeader(pollingMail(4, -1, mail -> {
                    hold.pass();
                    handled.add(consume(mail));
                }))) {
            Flows.stopDuring(hold, leader, Stop.SHUTDOWN);

            assertThat(handled).isEqualTo(ORDERS.subList(0, 4));
        }
    }

    @ParameterizedTest
    @CsvSource({"STEP_DOWN, 10", "PAUSE, 1"})
    void onlyAStepDownHandlesQueuedMailsAfterTheDrainTimeout(Stop stop, int count) {
        startMail();
        try (Hold hold = new Hold(1);
                SteppedLeader leader = new SteppedLeader(pollingMail(-1, -1, mail -> {
                    hold.pass();
                    handled.add(consume(mail));
                }))) {
            hold.awaitBlocked();
            leader.begin(stop);
            leader.assertWaitsFor(SteppedLeader.DRAIN_TIMEOUT.multipliedBy(2));

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(count);
        }
    }

    @Test
    void aFailureEndsThePollAndUsesUpNoFurtherMail(CapturedOutput log) {
        startMail();
        try (Hold hold = new Hold(1);
                SteppedLeader leader = new SteppedLeader(pollingMail(-1, -1, mail -> {
                    hold.pass();
                    throw new IllegalStateException("The shop is down");
                }))) {
            Flows.stopDuring(hold, leader, Stop.PAUSE);

            assertThat(log).contains("has stopped with 9 queued items");
        }
    }

    @Test
    void aLimitedPollOfASourceThatTakesSeveralItemsIsRefused() throws IOException {
        startMail();
        startSftp();

        assertRefused(pollingMail(-1, 1, mail -> {}), "maxFetchSize to 1");
        assertRefused(pollingMail(5, 5, mail -> {}), "maxFetchSize to 1");
        assertRefused(Flows.polling(downloading(-1, true), Pollers.fixedDelay(5), file -> {}), "PerPoll to -1");
        assertRefused(Flows.polling(downloading(2, false), Pollers.fixedDelay(5), file -> {}), "PerPoll to -1");
    }

    private static void assertRefused(Consumer<GenericApplicationContext> flow, String remedy) {
        assertThatThrownBy(() -> new SteppedLeader(flow)).hasStackTraceContaining(remedy);
    }

    @Test
    void aMailThatTheSearchRejectsBlocksNoOther() {
        startMail();
        ImapMailReceiver receiver = receiver(1);
        receiver.setSearchTermStrategy((flags, folder) ->
                new AndTerm(new FlagTerm(new Flags(Flags.Flag.SEEN), false), new NotTerm(new SubjectTerm("order-0"))));
        var flow = Flows.polling(
                        new MailReceivingMessageSource(receiver),
                        Pollers.fixedDelay(5),
                        mail -> handled.add(consume(mail)))
                .andThen(context -> context.registerBean(ImapMailReceiver.class, () -> receiver));

        try (SteppedLeader _ = new SteppedLeader(flow)) {
            await().untilAsserted(() -> assertThat(handled).isEqualTo(ORDERS.subList(1, ORDERS.size())));
        }
    }

    @Test
    void inAnOutageOfTheStoreTheQueuedMailsAreReported(CapturedOutput log) {
        startMail();
        try (Hold hold = new Hold(1);
                SteppedLeader leader = new SteppedLeader(pollingMail(-1, -1, mail -> hold.pass()))) {
            hold.awaitBlocked();
            leader.loseStore();

            hold.open();

            leader.awaitStopped();
            assertThat(log).containsOnlyOnce("Listener orders has stopped with 9 queued items");
        }
    }

    /** Spring stops the whole flow together with an executor that was injected into it. */
    @Test
    void aFlowThatDependsOnItsExecutorLosesNoMail() {
        startMail();

        handOver(
                Stop.SHUTDOWN,
                handler -> pollingMail(-1, -1, handler).andThen(context -> {
                    context.registerBean("executor", ThreadPoolTaskExecutor.class);
                    context.getDefaultListableBeanFactory().registerDependentBean("executor", "orders");
                }));
    }

    @ParameterizedTest
    @CsvSource({
        "SHUTDOWN, -1, -1, false",
        "SHUTDOWN, -1, -1, true",
        "SHUTDOWN, 1, 1, false",
        "STEP_DOWN, 1, 1, false",
        "STEP_DOWN, 1, 1, true"
    })
    void noDownloadIsLost(Stop stop, int fetchSize, int perPoll, boolean deletes) throws IOException {
        startSftp();

        handOver(
                stop,
                handler -> Flows.polling(
                        downloading(fetchSize, deletes), Pollers.fixedDelay(5).maxMessagesPerPoll(perPoll), handler));
    }

    @Test
    void aShutdownDownloadsNoFurtherFiles() throws IOException {
        startSftp();
        try (Hold hold = new Hold(1);
                SteppedLeader leader =
                        Flows.lead(downloading(2, false), Pollers.fixedDelay(5).maxMessagesPerPoll(-1), file -> {
                            hold.pass();
                            handled.add(consume(file));
                        })) {
            Flows.stopDuring(hold, leader, Stop.SHUTDOWN);

            assertThat(handled).hasSize(2);
        }
    }

    @Test
    void aStreamedFileIsMarkedForAllInstancesOnlyByASharedFilter() throws IOException {
        startSftp();
        var source = new SftpStreamingMessageSource(new SftpRemoteFileTemplate(sessions()));
        assertThat(SourceSettings.onlyReads(source)).isTrue();

        source.setFilter(sharedFilter());

        assertThat(SourceSettings.onlyReads(source)).isFalse();
    }

    /** The SFTP client fails if it is interrupted. */
    @Test
    void streamingLosesNoFile() throws IOException {
        startSftp();

        handOver(Stop.SHUTDOWN, handler -> {
            var source = new SftpStreamingMessageSource(new SftpRemoteFileTemplate(sessions()));
            source.setRemoteDirectory("/");
            source.setFilter(sharedFilter());
            return Flows.polling(source, Pollers.fixedDelay(5), handler);
        });
    }
}
