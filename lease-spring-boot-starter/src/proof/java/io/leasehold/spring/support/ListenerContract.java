package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.annotation.Order;

/**
 * What the container of every listener technology keeps to, with a real broker and two applications that share a lease.
 * Each test has a lease and a destination of its own; after each, no message may have been begun without the lease, and none
 * while another replica was still at work.
 */
@ExtendWith(OutputCaptureExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ListenerContract {
    protected static final Duration A_WHILE = Duration.ofMillis(500);
    static final Duration PUBLISH_INTERVAL = Duration.ofMillis(100);

    private final ListenerTechnology technology;
    private final List<ListeningReplica> replicas = new ArrayList<>();
    private @Nullable BystanderWork bystanders;
    private int destinations;
    private int published;
    private boolean workOutlivesItsTerm;
    /** A concurrent message can then be admitted just before the term ends. */
    private boolean clockJumps;

    private CountDownLatch proceed = new CountDownLatch(1);

    @TempDir
    Path directory;

    protected ListenerContract(ListenerTechnology technology) {
        this.technology = technology;
    }

    @BeforeAll
    void startBroker() throws Exception {
        technology.startBroker();
    }

    @AfterAll
    void stopBroker() throws Exception {
        technology.close();
    }

    @BeforeEach
    void begin() {

        destinations++;
        workOutlivesItsTerm = false;
        clockJumps = false;
        proceed = new CountDownLatch(1);
    }

    @AfterEach
    void nothingWasHandledTwiceAtOnceOrWithoutTheLease() {
        proceed.countDown();
        try {
            assertAll(replicas.stream().map(replica -> replica::close));
            // A call that has hung goes on with the rest of its list.
            boolean lateBatch = workOutlivesItsTerm && technology.hasBatches();
            for (ListeningReplica replica : replicas) {
                assertThat(replica.container().isRunning()).isFalse();
                assertThat(replica.received().messages())
                        .allMatch(message -> message.held() || clockJumps || lateBatch);
            }
            if (!workOutlivesItsTerm) {
                assertThatTermsDoNotOverlap();
            }
        } finally {
            replicas.clear();
            if (bystanders != null) {
                bystanders.close();
                bystanders = null;
            }
        }
    }

    @Test
    void aStandbysContainerIsHeldBackAndExactlyOneConsumes() {
        ListeningReplica first;
        ListeningReplica second;
        // No other consumer takes the messages, so a container that runs for a moment gets one, and counts it.
        try (LeaderLease other = holdElsewhere()) {
            publishOneMore();
            first = start(ListenerContract::finish);
            second = start(ListenerContract::finish);
            publishOneMore();
            assertThatNothingReaches(first, second);
        }
        await().until(() -> first.lease().isHeld() || second.lease().isHeld());
        boolean firstLeads = first.lease().isHeld();
        handleOneMore(firstLeads ? first : second);
        assertThatNothingReaches(firstLeads ? second : first);
    }

    @Test
    @Tag("full")
    void theFifthTermAfterAStopConsumesLikeTheFirst() {
        ListeningReplica replica = startLeader();
        for (int term = 1; term <= 5; term++) {
            await().until(replica.container()::isRunning);
            handleOneMore(replica);
            replica.context().stop();
            assertThat(replica.isIdle()).isTrue();
            replica.context().start();
        }
    }

    @Test
    void theFifthStepDownHandsOverLikeTheFirst() {
        ListeningReplica leader = startLeader();
        ListeningReplica standby = start(ListenerContract::finish);
        for (int term = 1; term <= 5; term++) {
            handleOneMore(leader);
            leader.lease().stepDown();
            handleOneMore(standby);
            assertThat(leader.isIdle()).isTrue();
            ListeningReplica next = standby;
            standby = leader;
            leader = next;
        }
    }

    @Test
    void aMessageInFlightIsWaitedForBeforeTheRelease() {
        BystanderWork healthy = addBystanders();
        ListeningReplica first = start((lease, text) -> waitFor(proceed));
        await().until(first.lease()::isHeld);
        ListeningReplica second = start(ListenerContract::finish);
        beginOneMore(first);
        Path term = termOf(first);
        Lease held = first.lease().current().orElseThrow();

        healthy.awaitBegun();
        first.lease().stepDown();
        await().until(() -> first.listeners().stage() == Stage.STOPPING);
        Renewals.awaitSome(first.lease());
        assertThat(held.isHeld()).isTrue();
        assertThat(second.received().begun()).isEmpty();
        assertThat(first.listeners().inFlight()).isPositive();

        proceed.countDown();
        handleOneMore(second);
        assertThat(first.received().done()).isEqualTo(first.received().begun());
        assertThat(term).content().contains("\"released\":true");
        await().until(first::isIdle);
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    void aPauseLetsAMessageFinishAndKeepsTheTerm() {
        BystanderWork healthy = addBystanders();
        ListeningReplica leader = start((lease, text) -> waitFor(proceed), "lease.on-listener-stop=step-down");
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
        beginOneMore(leader);
        healthy.awaitBegun();
        long epoch = leader.lease().requireEpoch();

        CompletableFuture<Boolean> answer =
                CompletableFuture.supplyAsync(() -> lifecycle.pause("orders"), Workers.SHARED);
        await().until(() -> lifecycle.pauses().containsKey("orders"));
        Renewals.awaitSome(leader.lease());
        proceed.countDown();
        await().until(() -> answer.join() || lifecycle.pause("orders"));

        List<String> done = leader.received().done();
        publish("during the pause");
        Renewals.awaitSome(leader.lease());
        assertThat(leader.container().isRunning()).isFalse();
        assertThat(leader.received().begun()).isEqualTo(done);

        assertThat(lifecycle.resume("orders")).isTrue();
        handleOneMore(leader);
        if (technology.keepsMessages()) {
            await().until(() -> leader.received().done().contains("during the pause"));
        }
        assertThat(leader.received().done()).doesNotHaveDuplicates();
        assertThat(leader.listeners().startFailures()).isZero();
        assertThat(leader.lease().requireEpoch()).isEqualTo(epoch);
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    @Tag("full")
    void aListenerThatHangsLeavesTheLeaseToRunOut(CapturedOutput output) {
        workOutlivesItsTerm = true;
        ListeningReplica first = start(
                (lease, text) -> waitFor(proceed),
                "lease.ttl=5s",
                "lease.drain-timeout=500ms",
                "lease.step-down-timeout=500ms");
        // From here on, the outcome is the same if a pause ends the term before the step-down does.
        beginOneMore(first);
        Path term = termOf(first);
        ListeningReplica second = start(ListenerContract::finish);

        first.lease().stepDown();
        await().until(() -> first.listeners().stage() == Stage.STOP_NOT_CONFIRMED);

        await().until(second.lease()::isHeld);
        assertThat(first.lease().isHeld()).isFalse();
        assertThat(first.received().done()).isEmpty();
        assertThat(term).content().doesNotContain("\"released\":true");
        await().untilAsserted(() -> assertThat(output)
                .containsOnlyOnce("work didn't stop in time")
                .containsPattern(
                        technology.isGuarded()
                                ? "in time: listeners \\[orders]"
                                : "and [1-9][0-9]* calls of @LeaderOnly"));
        handleOneMore(second);

        proceed.countDown();
        await().until(first::isIdle);
    }

    @Test
    @Tag("full")
    void aBrokerThatComesLateIsConsumedFrom() throws Exception {
        technology.stopBroker();
        ListeningReplica replica;
        try {
            replica = start(ListenerContract::finish);
            await().until(replica.lease()::isHeld);
            Briefly.watch(
                    A_WHILE, () -> assertThat(replica.context().isActive()).isTrue());
        } finally {
            technology.startBroker();
        }
        handleOneMore(replica);
    }

    @Test
    @Tag("full")
    void aStopWhileAStartIsPendingStops() throws Exception {
        technology.stopBroker();
        ListeningReplica replica;
        try {
            replica = start(ListenerContract::finish);
            await().until(replica.lease()::isHeld);
            replica.context().stop();
            assertThat(replica.container().isRunning()).isFalse();
            await().until(replica::isIdle);
        } finally {
            technology.startBroker();
        }
        replica.context().start();
        handleOneMore(replica);
    }

    @Test
    void aStandbyWhoseContextIsStartedAgainConsumesNothing() {
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = start(ListenerContract::finish);
            publishOneMore();
            standby.context().stop();
            standby.context().start();
            await().until(() -> !standby.container().isRunning());
            publishOneMore();
            standby.context().pause();
            standby.context().restart();
            await().until(() -> !standby.container().isRunning());
            publishOneMore();
            Briefly.watch(A_WHILE, () -> assertThat(standby.received().begun()).isEmpty());
        }
        handleOneMore(standby);
    }

    @Test
    void closingTheLeaderStopsItsContainerThenReleases() {
        BystanderWork healthy = addBystanders();
        ListeningReplica first = startLeader();
        ListeningReplica second = start(ListenerContract::finish);
        handleOneMore(first);
        Path term = termOf(first);

        healthy.awaitBegun();
        first.close();

        assertThat(first.container().isRunning()).isFalse();
        assertThat(term).content().contains("\"released\":true");
        handleOneMore(second);
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    void aHandlerAndAJobCanSendDuringAShutdown() {
        CompletableFuture<ApplicationContext> started = new CompletableFuture<>();
        List<String> begun = new CopyOnWriteArrayList<>();
        List<String> sent = new CopyOnWriteArrayList<>();
        Consumer<String> sendLate = text -> {
            begun.add(text);
            waitFor(proceed);
            technology.send(started.join(), destination(), text);
            sent.add(text);
        };
        ListeningReplica leader = start((lease, text) -> sendLate.accept("from the handler"), context -> {
            context.registerBean(LateWork.Service.class);
            context.registerBean(PhaseBeforeLease.class, () -> new PhaseBeforeLease(proceed::countDown));
        });
        started.complete(leader.context());
        beginOneMore(leader);
        LateWork.Service jobs = leader.context().getBean(LateWork.Service.class);
        Workers.SHARED.execute(() -> jobs.run(() -> sendLate.accept("from the job")));
        await().until(() -> begun.contains("from the job"));
        Path term = termOf(leader);

        leader.close();

        assertThat(sent).contains("from the handler", "from the job");
        assertThat(term).content().contains("\"released\":true");
        if (technology.keepsMessages()) {
            ListeningReplica next = startLeader();
            await().until(() -> next.received().done().containsAll(sent));
        }
    }

    @Test
    void handledAndFailedMessagesAreCounted() {
        AtomicBoolean fails = new AtomicBoolean(true);
        ListeningReplica leader = start((lease, text) -> {
            if (fails.getAndSet(false)) {
                throw new IllegalStateException("The database is away");
            }
        });
        if (technology.hasBatches()) {
            publishOneMore();
            await().untilFalse(fails);
        }
        handleOneMore(leader);

        MessageMeters meters = MessageMeters.of(leader.context());
        await().untilAsserted(() -> {
            assertThat(meters.failed()).isOne();
            assertThat(meters.handled()).isEqualTo(leader.received().done().size());
        });
    }

    @Test
    void aListenerThatStepsDownFinishesItsMessageAndHandsOver() {
        BystanderWork healthy = addBystanders();
        ListeningReplica first = start((lease, text) -> lease.stepDown());
        await().until(first.lease()::isHeld);
        ListeningReplica second = start(ListenerContract::finish);
        healthy.awaitBegun();
        beginOneMore(first);

        handleOneMore(second);
        assertThat(first.received().done()).isEqualTo(first.received().begun());
        await().until(first::isIdle);
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    void aMessageThatReachesAStandbyIsNotHandledAndComesAgain(CapturedOutput output) {
        aRefusedMessageComesAgain(output);
    }

    @Test
    void aContainerThatTheApplicationStopsStaysStoppedWithAWarning(CapturedOutput output) {
        ListeningReplica leader = startLeader();
        awaitStarted(leader);
        leader.container().stop();
        await().until(() -> output.getAll().contains("on-listener-stop"));
        assertThat(leader.container().isRunning()).isFalse();
        assertThat(leader.listeners().startFailures()).isZero();
        assertThat(leader.lease().isHeld()).isTrue();
    }

    @Test
    void aContainerThatTheApplicationStopsHandsOverIfConfigured() {
        ListeningReplica leader = startLeader("lease.on-listener-stop=step-down");
        ListeningReplica standby = start(ListenerContract::finish);
        awaitStarted(leader);
        leader.container().stop();
        await().until(standby.lease()::isHeld);
        handleOneMore(standby);
    }

    @Test
    void aLazyListenerIsHeldBackFromTheStart() {
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = start(ListenerContract::finish, "spring.main.lazy-initialization=true");
            assertThat(standby.container().isRunning()).isFalse();
            assertThat(standby.listeners().stopped()).isNotEmpty();
        }
        handleOneMore(standby);
    }

    @Test
    void aFailingListenerOfLeadershipLostLetsTheOthersRunAndPreventsTheRelease(CapturedOutput output) {
        TestClock clock = TestClock.running();
        LossListeners listeners = new LossListeners();
        ListeningReplica leader = startWith(context -> {
            clock.applyTo(context);
            context.registerBean(LossListeners.class, () -> listeners);
        });
        awaitStarted(leader);
        Path term = termOf(leader);

        leader.lease().stepDown();
        await().until(() -> listeners.secondRan && output.getAll().contains("expires instead of being released"));
        clock.advance(Duration.ofHours(2));
        leader.close();
        assertThat(term).content().doesNotContain("\"released\":true");
    }

    @Test
    void aMessageThatOutlivesItsTermIsNotAcknowledged() {
        aMessageThatOutlivesItsTermComesAgain(LateWork.CALL, context -> {});
    }

    /** The first message is frozen past the deadline, and then does something that needs the lease. */
    protected final void aMessageThatOutlivesItsTermComesAgain(
            LateWork late, Consumer<GenericApplicationContext> customizer, String... properties) {
        TestClock clock = TestClock.running();
        clockJumps = true;
        CompletableFuture<String> first = new CompletableFuture<>();
        CompletableFuture<ApplicationContext> started = new CompletableFuture<>();
        ListeningReplica replica = start(
                (lease, text) -> {
                    if (first.complete(text)) {
                        waitFor(proceed);
                        late.run(started.join(), clock);
                    }
                },
                customizer.andThen(clock::applyTo).andThen(context -> context.registerBean(LateWork.Service.class)),
                properties);
        started.complete(replica.context());
        beginOneMore(replica);
        await().until(first::isDone);
        ListeningReplica.Handled frozen = replica.received().messages().stream()
                .filter(message -> message.text().equals(first.join()))
                .findFirst()
                .orElseThrow();
        Lease term = replica.lease().current().orElseThrow();

        proceed.countDown();
        await().until(() -> !term.isHeld());
        clock.advanceUntil(replica.lease()::isHeld);
        assertThat(frozen.doneNs() != null)
                .as("the frozen listener call has returned")
                .isEqualTo(late == LateWork.HIDE_FAILURE);
        if (technology.keepsMessages()) {
            await().until(() -> replica.received().messages().stream()
                    .anyMatch(
                            again -> again != frozen && again.text().equals(frozen.text()) && again.doneNs() != null));
        }
    }

    /** For a container that can be configured to give up when its listener throws {@link Fatal}. */
    protected final void aFailedContainerIsRestartedAndThenLeavesTheLease(Consumer<SmartLifecycle> makeFragile) {
        AtomicBoolean broken = new AtomicBoolean(true);
        ListeningReplica leader;
        try (LeaderLease other = holdElsewhere()) {
            leader = start(
                    (lease, text) -> {
                        if (broken.get()) {
                            throw new Fatal();
                        }
                    },
                    "lease.start-attempts=3");
            Replica.restingAfterAnOffer(leader.context());
            makeFragile.accept(leader.container());
        }
        await().until(leader.lease()::isHeld);
        ListeningReplica standby = start(ListenerContract::finish);
        // A failed call has no end that the check for overlaps could use.
        workOutlivesItsTerm = true;
        await().pollInterval(PUBLISH_INTERVAL).until(() -> {
            publishOneMore();
            return standby.lease().isHeld();
        });
        assertThat(leader.listeners().startFailures()).isEqualTo(3);
        assertThat(leader.received().begun()).hasSizeGreaterThanOrEqualTo(3);
        handleOneMore(standby);

        broken.set(false);
        leader.lease().rest(Duration.ZERO);
        standby.close();
        handleOneMore(leader);
    }

    /** For beans that listen to {@code ${destination}-own} in a container "own", with {@link LeaderOnly} on a method. */
    protected final void theContainerOfAnAnnotatedMethodFollows(Class<?>... beans) {
        Inbox inbox = new Inbox();
        technology.publish(destination() + "-own", "waiting");
        try (LeaderLease other = holdElsewhere()) {
            ListeningReplica standby = startWith(
                    context -> {
                        context.registerBean(Inbox.class, () -> inbox);
                        Stream.of(beans).forEach(bean -> context.registerBean(bean));
                    },
                    "lease.listeners=orders");
            assertThat(standby.listeners().stopped()).contains("own");
            assertThat(standby.refused()).isZero();
        }
        await().until(() -> inbox.texts.contains("waiting"));
    }

    /**
     * For a destination that limits the deliveries of a message. Each term ends as soon as it has begun a message, so the backlog
     * waits through many hand-overs.
     *
     * @return the messages that were handled
     */
    protected final List<String> aBacklogSurvivesHandOvers(int backlog, String... properties) {
        List<String> texts =
                IntStream.range(0, backlog).mapToObj(i -> "waiting " + i).toList();
        try (LeaderLease other = holdElsewhere()) {
            texts.forEach(this::publish);
            for (int i = 0; i < 2; i++) {
                start((lease, text) -> stepDownAndAwaitTheStop(lease), properties);
            }
        }
        return await().until(
                        () -> replicas.stream()
                                .flatMap(replica -> replica.received().done().stream())
                                .toList(),
                        done -> done.containsAll(texts));
    }

    protected final void stepDownAndAwaitTheStop(LeaderLease lease) {
        lease.stepDown();
        await().until(() -> replicas.stream()
                .allMatch(replica -> replica.listeners().running().isEmpty()));
    }

    private static void assertThatNothingReaches(ListeningReplica... standbys) {
        Briefly.watch(
                A_WHILE,
                () -> assertThat(standbys).allSatisfy(standby -> {
                    assertThat(standby.container().isRunning()).isFalse();
                    assertThat(standby.received().begun()).isEmpty();
                    assertThat(standby.refused()).isZero();
                }));
    }

    static void awaitStarted(ListeningReplica replica) {
        await().until(() -> replica.listeners().stage() == Stage.STARTED);
    }

    /** Also with properties of one technology that decide on what becomes of a refused message. */
    protected final void aRefusedMessageComesAgain(CapturedOutput output, String... properties) {
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = start(ListenerContract::finish, properties);
            standby.repeatWithoutPolling(
                    () -> {
                        standby.container().start();
                        publish("confidential");
                    },
                    () -> standby.refused() > 0);
            await().until(() -> !standby.container().isRunning());
            assertThat(standby.received().begun()).isEmpty();
        }
        if (technology.keepsMessages()) {
            await().until(() -> standby.received().done().contains("confidential"));
        } else {
            handleOneMore(standby);
        }
        assertThat(output).doesNotContain("confidential");
        if (technology.isGuarded()) {
            assertThat(output).containsOnlyOnce("does not hold the lease; it is refused");
        }
    }

    /** For a technology that fetches several messages at once, when some have been published. */
    protected final void aStopEndsAfterTheMessageAtHand(String... properties) {
        ListeningReplica replica;
        try (LeaderLease other = holdElsewhere()) {
            replica = start(
                    (lease, text) -> {
                        lease.stepDown();
                        await().until(() ->
                                replicas.get(0).listeners().running().isEmpty());
                    },
                    properties);
        }
        await().until(() -> !replica.received().begun().isEmpty());
        await().until(replica::isIdle);
        assertThat(replica.received().done()).hasSize(1);
    }

    /** For a technology whose containers can be made to fail: the fault is put in with true and taken out with false. */
    protected final void aStartThatFailsIsTriedAgain(BiConsumer<SmartLifecycle, Boolean> fault) {
        ListeningReplica replica;
        try (LeaderLease other = holdElsewhere()) {
            replica = start(ListenerContract::finish);
            fault.accept(replica.container(), true);
        }
        await().until(() -> replica.listeners().startFailures() >= 2);
        assertThat(replica.container().isRunning()).isFalse();
        fault.accept(replica.container(), false);
        handleOneMore(replica);
    }

    /** The same, where the fault stays. */
    protected final void aStartThatAlwaysFailsLeavesTheLeaseToAnother(BiConsumer<SmartLifecycle, Boolean> fault) {
        ListeningReplica broken;
        ListeningReplica sound;
        try (LeaderLease other = holdElsewhere()) {
            broken = start(ListenerContract::finish, "lease.start-attempts=2");
            Replica.restingAfterAnOffer(broken.context());
            fault.accept(broken.container(), true);
        }
        await().until(() -> broken.listeners().startFailures() >= 1);
        sound = start(ListenerContract::finish);
        handleOneMore(sound);
        assertThat(broken.isIdle()).isTrue();
        assertThat(broken.received().begun()).isEmpty();
    }

    /** The listener runs on every instance, and hides its call from the check at startup. */
    protected final void aCallOnAStandbyReturnsTheMessage(boolean caught, String... properties) {
        List<String> orders = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
        List<String> stored = new CopyOnWriteArrayList<>();
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        try (LeaderLease other = holdElsewhere()) {
            ListeningReplica standby = startUnassigned(
                    (lease, text) -> {
                        try {
                            service.join().call(() -> stored.add(text));
                        } catch (NotHolderException refused) {
                            if (!caught) {
                                throw refused;
                            }
                        }
                    },
                    properties);
            service.complete(standby.context().getBean(LeaderOnlyService.class));
            orders.forEach(this::publish);

            await().until(() -> !standby.container().isRunning());
            assertThat(stored).isEmpty();
        }
        await().untilAsserted(() -> assertThat(stored).containsExactlyInAnyOrderElementsOf(orders));
    }

    protected final ListeningReplica start(BiConsumer<LeaderLease, String> work, String... properties) {
        return start(work, context -> {}, properties);
    }

    /** The listener runs on every instance, beside a {@link LeaderOnlyService}. */
    protected final ListeningReplica startUnassigned(BiConsumer<LeaderLease, String> work, String... properties) {
        clockJumps = true;
        return start(
                work, context -> context.registerBean(LeaderOnlyService.class), with(properties, "lease.listeners="));
    }

    /** With beans of its own. */
    protected final ListeningReplica startWith(Consumer<GenericApplicationContext> customizer, String... properties) {
        return start(ListenerContract::finish, customizer, properties);
    }

    private ListeningReplica start(
            BiConsumer<LeaderLease, String> work,
            Consumer<GenericApplicationContext> customizer,
            String... properties) {
        ListeningReplica replica = ListeningReplica.start(
                technology,
                work,
                bystanders == null ? customizer : customizer.andThen(bystanders::addTo),
                with(properties, "lease.file.path=" + directory.resolve("lease"), "destination=" + destination()));
        replicas.add(replica);
        return replica;
    }

    protected final ListeningReplica startLeader(String... properties) {
        ListeningReplica replica = start(ListenerContract::finish, properties);
        await().until(replica.lease()::isHeld);
        return replica;
    }

    /** Publishes until the replica has finished one more. */
    protected final void handleOneMore(ListeningReplica replica) {
        int before = replica.received().done().size();
        await().pollInterval(PUBLISH_INTERVAL).until(() -> {
            publishOneMore();
            return replica.received().done().size() > before;
        });
        assertThat(replica.context().isActive()).isTrue();
        assertThat(replica.lease().status().phase()).isNotEqualTo(Phase.CLOSED);
    }

    /** Publishes until the replica has begun one more. */
    final void beginOneMore(ListeningReplica replica) {
        int before = replica.received().begun().size();
        await().pollInterval(PUBLISH_INTERVAL).until(() -> {
            publishOneMore();
            return replica.received().begun().size() > before;
        });
    }

    protected final void publishOneMore() {
        publish("message " + ++published);
    }

    protected final void publish(String text) {
        technology.publish(destination(), text);
    }

    protected final LeaderLease holdElsewhere() {
        return LeaseElsewhere.hold(directory.resolve("lease"));
    }

    protected static void finish(LeaderLease lease, String text) {
        assertThat(text).isNotEmpty();
    }

    protected final String destination() {
        return getClass().getSimpleName() + "-" + destinations;
    }

    private BystanderWork addBystanders() {
        bystanders = new BystanderWork();
        return bystanders;
    }

    private Path termOf(ListeningReplica replica) {
        return directory.resolve("lease/term-" + replica.lease().status().epoch() + ".json");
    }

    private void assertThatTermsDoNotOverlap() {
        record Begun(ListeningReplica by, ListeningReplica.Handled message) {}
        List<Begun> inOrder = replicas.stream()
                .flatMap(by -> by.received().messages().stream().map(message -> new Begun(by, message)))
                .sorted(Comparator.comparingLong(begun -> begun.message().begunNs()))
                .toList();
        for (int i = 1; i < inOrder.size(); i++) {
            Begun before = inOrder.get(i - 1);
            Begun next = inOrder.get(i);
            if (!before.by().equals(next.by())) {
                assertThat(before.message().doneNs())
                        .isNotNull()
                        .isLessThan(next.message().begunNs());
            }
        }
    }

    private static String[] with(String[] properties, String... more) {
        List<String> all = new ArrayList<>(List.of(properties));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    /** As code that does not hear an interrupt. */
    private static void waitFor(CountDownLatch latch) {
        boolean interrupted = false;
        while (latch.getCount() > 0) {
            try {
                latch.await();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public static final class Fatal extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    public static final class Inbox {
        public final List<String> texts = new CopyOnWriteArrayList<>();
    }

    static final class LossListeners {
        private volatile boolean secondRan;

        @Order(1)
        @EventListener(LeadershipLost.class)
        void first() {
            if (!secondRan) {
                throw new IllegalStateException("can't stop");
            }
        }

        @Order(2)
        @EventListener(LeadershipLost.class)
        void second() {
            secondRan = true;
        }
    }
}
