package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import jakarta.annotation.PostConstruct;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.interceptor.AsyncUncaughtExceptionHandler;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.SyncTaskExecutor;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.DeferredResult;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

/** A call that can't run does what its method declares, whoever makes it. The application starts as a standby. */
@NullMarked
@Tag("slow")
class OnStandbyTest {
    private final LeaseStore store = MemoryStores.lease();
    private final AtomicInteger runs = new AtomicInteger();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @BeforeEach
    void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    private Replica start(Class<?>... beans) {
        return Replica.start(store, context -> {
            context.registerBean(LeaderOnlyService.class);
            List.of(beans).forEach(context::registerBean);
        });
    }

    private static int post(Runnable handler) throws Exception {
        return MockMvcBuilders.standaloneSetup(new Controller(handler))
                .build()
                .perform(MockMvcRequestBuilders.post("/orders"))
                .andReturn()
                .getResponse()
                .getStatus();
    }

    @Test
    void aRequestFailsUntilTheInstanceLeads() throws Exception {
        try (Replica replica = start()) {
            LeaderOnlyService service = replica.context().getBean(LeaderOnlyService.class);
            Runnable handler = () -> service.call(runs::incrementAndGet);

            assertThatThrownBy(() -> post(handler)).hasCauseInstanceOf(NotHolderException.class);
            WebTestClient.bindToController(new Controller(handler))
                    .configureClient()
                    .responseTimeout(Duration.ofMinutes(1))
                    .build()
                    .post()
                    .uri("/orders")
                    .exchange()
                    .expectStatus()
                    .is5xxServerError();

            other.close();
            await().until(() -> service.offer("order").isPresent());
            assertThat(post(handler)).isEqualTo(200);
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void aRequestsCallableFailsToo() throws Exception {
        try (Replica replica = start()) {
            LeaderOnlyService service = replica.context().getBean(LeaderOnlyService.class);
            assertThat(postLater(service, "/callable").getAsyncResult(60_000)).isInstanceOf(NotHolderException.class);

            other.close();
            await().until(() -> service.offer("order").isPresent());
            assertThat(postLater(service, "/callable").getAsyncResult(60_000)).isEqualTo("done");
        }
    }

    /** The handler's lambda looks like a part of its response. */
    @Test
    void aLoopThatARequestStartsRunsAfterTheTakeover() throws Exception {
        try (Replica replica = start()) {
            LeaderOnlyService service = replica.context().getBean(LeaderOnlyService.class);
            MvcResult loop = postLater(service, "/loop");
            await().until(() -> replica.listeners().skippedCalls() > 1);

            other.close();

            assertThat(loop.getAsyncResult(60_000)).isEqualTo("done");
        }
    }

    @Test
    void aRequestsCompletionCallbackIsSkipped() throws Exception {
        try (Replica replica = start()) {
            MvcResult open = postLater(replica.context().getBean(LeaderOnlyService.class), "/callback");

            Objects.requireNonNull(open.getRequest().getAsyncContext()).complete();

            assertThat(replica.listeners().skippedCalls()).isOne();
        }
    }

    private static MvcResult postLater(LeaderOnlyService service, String path) throws Exception {
        return MockMvcBuilders.standaloneSetup(new LaterResponses(service))
                .build()
                .perform(MockMvcRequestBuilders.post(path))
                .andReturn();
    }

    @Test
    void aRequestFailsBeforeItsCallIsQueued() throws Exception {
        try (Replica replica = start(Asynchronous.class, Work.class)) {
            Work work = replica.context().getBean(Work.class);
            Runnable handler = () -> work.later(runs::incrementAndGet);

            assertThatThrownBy(() -> post(handler)).hasCauseInstanceOf(NotHolderException.class);

            other.close();
            await().until(() -> replica.context()
                    .getBean(LeaderOnlyService.class)
                    .offer("order")
                    .isPresent());
            assertThat(post(handler)).isEqualTo(200);
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void aRequestSkipsAJobAndAMethodThatReturnsAnOptional() throws Exception {
        try (Replica replica = start(Work.class)) {
            int status = post(() -> {
                replica.context().getBean(Work.class).job();
                replica.context().getBean(LeaderOnlyService.class).offer("order");
            });

            assertThat(status).isEqualTo(200);
            assertThat(replica.listeners().skippedCalls()).isEqualTo(2);
        }
    }

    @Test
    void aCallThrowsThroughAnEventOnAnotherThreadAndWithAnyResult() {
        try (Replica replica = start(Work.class, Relay.class)) {
            Work work = replica.context().getBean(Work.class);
            List<Runnable> calls = List.of(
                    () -> replica.context().publishEvent("order"),
                    () -> replica.context().publishEvent(1),
                    () -> CompletableFuture.runAsync(() -> work.on(1)).join(),
                    work::triggeredJob,
                    work::find,
                    work::count);

            assertThat(calls)
                    .allSatisfy(call -> assertThatThrownBy(() -> post(call))
                            .satisfies(failure -> assertThat(Causes.include(failure, NotHolderException.class))
                                    .isTrue()));
            assertThat(replica.listeners().skippedCalls()).isZero();
        }
    }

    @Test
    void theSchedulersCallsOfAThrowingJobAreSkipped() {
        ManualScheduler scheduler = new ManualScheduler(Instant.EPOCH);
        try (Replica replica = Replica.start(store, context -> {
            context.registerBean("taskScheduler", TaskScheduler.class, () -> scheduler);
            context.registerBean(TriggeredJob.class);
        })) {
            scheduler.runDue();

            assertThat(replica.listeners().skippedCalls()).isOne();
        }
    }

    @ParameterizedTest
    @CsvSource({"file, false", "none, false", "file, true"})
    void aVoidMethodHasToDeclareItsReaction(String kind, boolean lazy) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues(Replica.properties())
                .withBean(Undeclared.class, Undeclared::new, definition -> definition.setLazyInit(lazy));

        assertThat(SetupOutcome.problemsOf(
                        kind.equals("none")
                                ? runner.withPropertyValues("lease.store=none")
                                : runner.withBean(LeaseStore.class, MemoryStores::lease)))
                .allMatch(problem -> problem.contains("onStandby = THROW") && problem.contains("split the method"))
                .map(problem -> problem.replaceAll("(?s).*Undeclared\\.(\\w+) doesn't say.*", "$1"))
                .containsExactlyInAnyOrder("store", "onOrder");
    }

    static class Undeclared {
        @LeaderOnly
        void store(String order) {}

        @LeaderOnly
        @EventListener
        void onOrder(String order) {}

        @LeaderOnly
        @EventListener({LeadershipAcquired.class, LeadershipLost.class})
        void onLeadership() {}

        @LeaderOnly
        Optional<String> offer(String order) {
            return Optional.of(order);
        }
    }

    @EnableScheduling
    static class TriggeredJob {
        @LeaderOnly(onStandby = THROW)
        @Scheduled(fixedRate = 1000)
        void run() {}
    }

    @Test
    void aStandbyStartsDespiteTheCallsOfARunnerAReadyListenerAndAnInitMethod() {
        try (Replica replica = start(Starting.class)) {
            assertThat(replica.listeners().skippedCalls()).isEqualTo(3);
        }
    }

    @Test
    void aLoopRunsAfterTheTakeover() {
        runsAfterTheTakeover(call -> {
            var unused = CompletableFuture.runAsync(() -> await().until(() -> {
                call.run();
                return runs.get() > 0;
            }));
        });
    }

    @Test
    void anIntervalRunsAfterTheTakeover() {
        CompletableFuture<Disposable> ticks = new CompletableFuture<>();
        try {
            runsAfterTheTakeover(call -> ticks.complete(
                    Flux.interval(Duration.ofMillis(20)).onBackpressureDrop().subscribe(tick -> call.run())));
        } finally {
            ticks.getNow(() -> {}).dispose();
        }
    }

    private void runsAfterTheTakeover(Consumer<Runnable> repeat) {
        try (Replica replica = start()) {
            LeaderOnlyService service = replica.context().getBean(LeaderOnlyService.class);
            repeat.accept(() -> service.tick(runs::incrementAndGet));
            await().until(() -> replica.listeners().skippedCalls() > 1);

            other.close();

            await().until(() -> runs.get() > 0);
        }
    }

    @Test
    void aTaskSchedulesItselfAgainOnAStandby() {
        try (Replica replica = start()) {
            ManualScheduler scheduler = new ManualScheduler(Instant.EPOCH);
            var unused = scheduler.schedule(
                    () -> {
                        replica.context().getBean(LeaderOnlyService.class).refresh();
                        var unusedNext = scheduler.schedule(runs::incrementAndGet, Instant.EPOCH);
                    },
                    Instant.EPOCH);

            scheduler.runDue();
            scheduler.runDue();

            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void aTimersAsynchronousCallDoesNotFail() {
        try (Replica replica = start(Asynchronous.class, Work.class)) {
            replica.context().getBean(Work.class).tickLater(runs::incrementAndGet);

            assertThat(replica.listeners().skippedCalls()).isOne();
            assertThat(replica.context().getBean(Asynchronous.class).failures).isEmpty();
        }
    }

    @RestController
    record Controller(Runnable handler) {
        @PostMapping("/orders")
        void post() {
            handler.run();
        }
    }

    @RestController
    record LaterResponses(LeaderOnlyService service) {
        @PostMapping("/callable")
        Callable<String> callable() {
            return () -> {
                service.store("order");
                return "done";
            };
        }

        @PostMapping("/loop")
        CompletableFuture<String> loop() {
            CompletableFuture<String> done = new CompletableFuture<>();
            return CompletableFuture.runAsync(() -> await().until(() -> {
                        service.tick(() -> done.complete("done"));
                        return done.isDone();
                    }))
                    .thenCompose(ended -> done);
        }

        @PostMapping("/callback")
        DeferredResult<String> callback() {
            DeferredResult<String> result = new DeferredResult<>();
            result.onCompletion(() -> service.refresh());
            return result;
        }
    }

    @EnableAsync
    static class Asynchronous implements AsyncConfigurer {
        private final List<Throwable> failures = new CopyOnWriteArrayList<>();

        @Override
        public SyncTaskExecutor getAsyncExecutor() {
            return new SyncTaskExecutor();
        }

        @Override
        public AsyncUncaughtExceptionHandler getAsyncUncaughtExceptionHandler() {
            return (failure, method, arguments) -> failures.add(failure);
        }
    }

    static class Work {
        @LeaderOnly(onStandby = THROW)
        @Async
        public void later(Runnable work) {
            work.run();
        }

        @LeaderOnly(onStandby = SKIP)
        @Async
        public void tickLater(Runnable work) {
            work.run();
        }

        @LeaderOnly(onStandby = THROW)
        @Scheduled(cron = "-")
        public void triggeredJob() {}

        @LeaderOnly(onStandby = THROW)
        public Optional<String> find() {
            return Optional.empty();
        }

        @LeaderOnly(onStandby = THROW)
        public int count() {
            return 0;
        }

        @LeaderOnly
        @Scheduled(cron = "-")
        public void job() {}

        @LeaderOnly(onStandby = THROW)
        @EventListener
        public void on(Integer order) {}
    }

    record Relay(LeaderOnlyService service) {
        @EventListener
        void on(String order) {
            service.store(order);
        }
    }

    record Starting(LeaderOnlyService service) implements CommandLineRunner {
        @PostConstruct
        void init() {
            service.refresh();
        }

        @Override
        public void run(String... arguments) {
            service.refresh();
        }

        @EventListener(ApplicationReadyEvent.class)
        void ready() {
            service.refresh();
        }
    }
}
