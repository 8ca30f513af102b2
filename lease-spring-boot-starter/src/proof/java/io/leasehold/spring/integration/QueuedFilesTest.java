package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.file.DefaultDirectoryScanner;
import org.springframework.integration.file.filters.AcceptAllFileListFilter;
import org.springframework.integration.file.filters.ChainFileListFilter;
import org.springframework.integration.file.filters.FileListFilter;
import org.springframework.integration.file.filters.FileSystemPersistentAcceptOnceFileListFilter;
import org.springframework.integration.file.inbound.FileReadingMessageSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;

/** What becomes of the files that a directory's source has queued when its leader stops. */
@NullMarked
class QueuedFilesTest {
    private static final List<String> ORDERS =
            IntStream.range(10, 40).mapToObj(number -> "order-" + number).toList();

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final List<Object> failed = new CopyOnWriteArrayList<>();

    @AutoClose
    private final Hold hold = new Hold(1);

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = Flows.newDatabase();

    @TempDir
    private Path inbox;

    @BeforeEach
    void createFiles() throws IOException {
        for (String order : ORDERS) {
            Files.createFile(inbox.resolve(order));
        }
    }

    private static PollerSpec polls(int limit) {
        return Pollers.fixedDelay(5).maxMessagesPerPoll(limit);
    }

    private FileReadingMessageSource directory() {
        var source = new FileReadingMessageSource();
        source.setDirectory(inbox.toFile());
        return source;
    }

    private FileReadingMessageSource directory(FileListFilter<File> filter) {
        FileReadingMessageSource source = directory();
        source.setFilter(filter);
        return source;
    }

    private FileListFilter<File> shared() {
        return new FileSystemPersistentAcceptOnceFileListFilter(Flows.sharedStore(database), "");
    }

    /** The application's own filter, whose marks the starter can't see. */
    private static FileListFilter<File> claiming() {
        Set<File> claimed = ConcurrentHashMap.newKeySet();
        return files -> Stream.of(files).filter(claimed::add).toList();
    }

    private void read(Object file) {
        hold.passInterruptibly();
        handled.add(((File) file).getName());
    }

    private void remove(Object file) {
        read(file);
        if (!((File) file).delete()) {
            failed.add(file);
        }
    }

    private void assertSuccessorHandlesTheRest(FileReadingMessageSource source, Consumer<Object> handler) {
        try (SteppedLeader _ = Flows.lead(source, polls(-1), handler)) {
            await().until(() -> handled.size() >= ORDERS.size());
        }
        assertThat(handled).containsExactlyInAnyOrderElementsOf(ORDERS);
        assertThat(failed).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "SHUTDOWN, 1, plain, 1",
        "SHUTDOWN, 10, plain, 10",
        "STEP_DOWN, 1, plain, 1",
        "PAUSE, 10, plain, 10",
        "SHUTDOWN, 1, watching, 1",
        "STEP_DOWN, -1, rescanning, 1",
        "STEP_DOWN, 1, own, 1"
    })
    void theSuccessorGetsTheFilesThatASharedFilterHasAccepted(Stop stop, int limit, String scan, int beforeRelease) {
        Supplier<FileReadingMessageSource> sources = () -> {
            FileReadingMessageSource source = directory();
            if (scan.equals("own")) {
                source.setScanner(new DefaultDirectoryScanner() {});
                source.getScanner().setFilter(shared());
            } else {
                source.setFilter(shared());
            }
            source.setUseWatchService(scan.equals("watching"));
            source.setScanEachPoll(scan.equals("rescanning"));
            return source;
        };
        try (SteppedLeader first = Flows.lead(sources.get(), polls(limit), this::read)) {
            Flows.stopDuring(hold, first, stop);
            assertThat(handled).hasSize(beforeRelease);

            assertSuccessorHandlesTheRest(sources.get(), this::read);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, -1})
    void aShutdownSetsNoGoodFileAside(int limit) {
        try (SteppedLeader first =
                Flows.lead(directory(), Flows.settingAside(polls(limit), database, failed::add), this::remove)) {
            Flows.stopDuring(hold, first, Stop.SHUTDOWN);
        }

        assertSuccessorHandlesTheRest(directory(), this::remove);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatIsRefusedAfterAFreezeGoesToTheSuccessor(boolean transactional) {
        Hold scan = new Hold(1);
        var filters = new ChainFileListFilter<>(List.<FileListFilter<File>>of(shared(), files -> {
            scan.pass();
            return List.of(files);
        }));
        PollerSpec poller = transactional
                ? Flows.settingAside(polls(-1), database, failed::add)
                : polls(-1).errorHandler(failed::add);
        hold.open();
        try (SteppedLeader first = Flows.lead(directory(filters), poller, this::read);
                scan) {
            scan.awaitBlocked();
            first.clock().skip(Duration.ofHours(2));
            first.bean(LeaderLifecycle.class).lease().rest(Duration.ofDays(1));

            scan.open();

            first.advanceUntilStopped(Duration.ofSeconds(1));
            assertSuccessorHandlesTheRest(directory(shared()), this::read);
        }
    }

    @Test
    void aFileThatIsRefusedBehindATransformerGoesToTheSuccessor() {
        PollerSpec poller = polls(1).errorHandler(failed::add);
        var flow = Flows.of(() -> IntegrationFlow.from(directory(shared()), adapter -> adapter.poller(poller))
                .transform(File.class, File::getName)
                .handle(message -> {
                    hold.pass();
                    throw new NotHolderException("The term has ended");
                })
                .get());
        try (SteppedLeader first = new SteppedLeader(flow)) {
            Flows.stopDuring(hold, first, Stop.STEP_DOWN);
        }

        assertSuccessorHandlesTheRest(directory(shared()), this::read);
    }

    @Test
    void inAnOutageOfTheStoreTheQueuedFilesAreGivenBack() {
        try (SteppedLeader first = Flows.lead(directory(shared()), polls(-1), this::read)) {
            hold.awaitBlocked();
            first.loseStore();

            hold.open();

            first.awaitStopped();
            assertThat(handled).hasSize(1);
            assertSuccessorHandlesTheRest(directory(shared()), this::read);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFormerLeaderDeliversNoFileThatIsGone(boolean ownFilter) throws IOException {
        try (SteppedLeader first =
                Flows.lead(ownFilter ? directory(claiming()) : directory(), polls(1), this::remove)) {
            Flows.stopDuring(hold, first, Stop.PAUSE);
            assertSuccessorHandlesTheRest(directory(), this::remove);
            Files.createFile(inbox.resolve("order-99"));

            first.bean(LeaderLifecycle.class).resume("orders");

            await().until(() -> handled.contains("order-99"));
            assertThat(handled).doesNotHaveDuplicates();
        }
    }

    @Test
    void aPauseWithSpringsDefaultFilterSkipsAndRepeatsNoFile() {
        try (SteppedLeader leader = Flows.lead(directory(), polls(1), this::read)) {
            Flows.stopDuring(hold, leader, Stop.PAUSE);

            leader.bean(LeaderLifecycle.class).resume("orders");

            await().untilAsserted(() -> assertThat(handled).isEqualTo(ORDERS));
        }
    }

    /** The next poll of a cron trigger may be a day away. */
    @ParameterizedTest
    @EnumSource(names = {"STEP_DOWN", "PAUSE"})
    void aRunningPollFinishesItsFilesButDoesNotScanThemAgain(Stop stop) {
        try (SteppedLeader leader = Flows.lead(directory(new AcceptAllFileListFilter<>()), polls(-1), this::read)) {
            Flows.stopDuring(hold, leader, stop);

            assertThat(handled).isEqualTo(ORDERS);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownFinishesTheAcceptedFilesWithoutAnInterruptAndAcceptsNoOthers(boolean withExecutor)
            throws IOException {
        try (SteppedLeader leader = withExecutor
                ? new SteppedLeader(Flows.inExecutor(directory(shared()), polls(-1), this::read))
                : Flows.lead(directory(shared()), polls(-1), this::read)) {
            hold.awaitBlocked();
            Files.createFile(inbox.resolve("order-99"));

            Flows.stopDuring(hold, leader, Stop.SHUTDOWN);

            assertThat(handled).isEqualTo(ORDERS);
            assertThat(shared().filterFiles(inbox.toFile().listFiles()))
                    .extracting(File::getName)
                    .containsExactly("order-99");
        }
    }

    @Test
    void anEndlessDirectoryThatIsReadOneFileAtATimeDoesNotDelayTheRelease() {
        var source = new FileReadingMessageSource(1);
        source.setDirectory(inbox.toFile());
        try (SteppedLeader leader = Flows.lead(source, polls(-1), this::read)) {
            Flows.stopDuring(hold, leader, Stop.STEP_DOWN);

            assertThat(handled).hasSize(1);
        }
    }

    @Test
    void theDrainTimeoutEndsThePollAndTheSuccessorGetsTheRest() {
        try (SteppedLeader leader = Flows.lead(directory(shared()), polls(-1), this::read)) {
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);
            leader.assertWaitsFor(SteppedLeader.DRAIN_TIMEOUT.multipliedBy(2));

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(1);
            assertSuccessorHandlesTheRest(directory(shared()), this::read);
        }
    }

    /** The source queues a link's target, and the default filter knows only the link. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    void filesThatCannotBeUnmarkedStayQueued(@TempDir Path archive) throws IOException {
        for (String order : ORDERS) {
            Files.createSymbolicLink(inbox.resolve(order), Files.move(inbox.resolve(order), archive.resolve(order)));
        }
        try (SteppedLeader leader = Flows.lead(directory(), polls(1), this::read)) {
            Flows.stopDuring(hold, leader, Stop.PAUSE);

            leader.bean(LeaderLifecycle.class).resume("orders");

            await().untilAsserted(() -> assertThat(handled).isEqualTo(ORDERS));
        }
    }
}
