package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.PartitionWiring;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An action runs once at a time on a partition, and no task is dropped for another. */
@NullMarked
class ForEachOverlapTest {

    private final MemoryCluster cluster = new MemoryCluster();
    private final StoppableClock clock = new StoppableClock();
    private final Partitions partitions = cluster.start(
            new Partitions.Handler() {},
            own -> PartitionWiring.of(own).runOn(new Scheduler(clock, Workers.daemons("timer"), Workers.SHARED)));
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

    private final Set<Integer> busy = ConcurrentHashMap.newKeySet();

    private record Caller(Thread thread, FutureTask<Boolean> result) {}

    private static final class StoppableClock implements LeaseClock {
        volatile @Nullable Long stoppedAtNs;

        @Override
        public long nanoTime() {
            return Objects.requireNonNullElseGet(stoppedAtNs, System::nanoTime);
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    }

    @BeforeEach
    void awaitAll() {
        MemoryCluster.awaitHeld(partitions, MemoryCluster.COUNT);
    }

    @AfterEach
    void close() {
        clock.stoppedAtNs = null;
        proceed.complete(true);
        cluster.close();
    }

    /** An application's helper, as one that begins a transaction. */
    private static Consumer<Partition> wrap(IntConsumer task) {
        return partition -> task.accept(partition.number());
    }

    /** The first call blocks on partition 0. */
    private void send(String table) {
        partitions.forEach(wrap(number -> {
            calls.add(table + number);
            if (calls.size() == 1) {
                proceed.join();
            }
        }));
    }

    /** Returns when the call waits or has ended. */
    private Caller sendInBackground(String table) {
        return inBackground(() -> send(table));
    }

    private static Caller inBackground(Runnable call) {
        FutureTask<Boolean> result = new FutureTask<>(call, true);
        Thread thread = new Thread(result);
        thread.start();
        await().pollInterval(Duration.ofMillis(2))
                .until(() -> result.isDone() || LockSupport.getBlocker(thread) != null);
        return new Caller(thread, result);
    }

    enum Form {
        /** A job at a fixed rate. */
        WITHOUT_ARGUMENT,
        NAMED,
        NUMBER,
        TEXT,
        ENUM
    }

    private void call(Form form, int number, String text) {
        switch (form) {
            case WITHOUT_ARGUMENT -> partitions.forEach(partition -> work(partition, ""));
            case NAMED -> partitions.forEach("refresh", partition -> work(partition, new Object()));
            case NUMBER -> partitions.forEach(partition -> work(partition, number));
            case TEXT -> partitions.forEach(partition -> work(partition, text));
            case ENUM -> partitions.forEach(partition -> work(partition, form));
        }
    }

    /** Blocks on partition 0. */
    private void work(Partition partition, Object argument) {
        assertThat(busy.add(partition.number()))
                .as("no overlap with %s", argument)
                .isTrue();
        calls.add("p" + partition.number());
        if (partition.number() == 0) {
            proceed.join();
        }
        busy.remove(partition.number());
    }

    @ParameterizedTest
    @CsvSource({
        "WITHOUT_ARGUMENT, 8, 0, 1",
        "NAMED, 8, 0, 1",
        "NUMBER, 8, 0, 8",
        "TEXT, 8, 0, 8",
        "ENUM, 8, 0, 8",
        "NUMBER, 40, 0, 32",
        "TEXT, 8, 1000, 2",
        "TEXT, 8, 250, 2",
        "NUMBER, 8, 100, 8",
        "NUMBER, 20, 100, 2"
    })
    void equalCallsAllRunIfTheyHaveAnArgumentAndNeverPileUp(Form form, int count, int rateMs, int runs)
            throws Exception {
        long beginNs = System.nanoTime();
        List<Caller> callers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clock.stoppedAtNs =
                    beginNs + Duration.ofMillis(rateMs).multipliedBy(i).toNanos();
            callers.add(inBackground(() -> call(form, 7, "a")));
        }

        await().untilAsserted(() -> assertThat(callers)
                .filteredOn(caller -> !caller.result.isDone())
                .hasSize(runs));
        assertThat(calls)
                .as("a healthy partition isn't delayed")
                .filteredOn("p1"::equals)
                .hasSize(count - 1);
        proceed.complete(true);
        for (Caller caller : callers) {
            caller.result.get();
        }

        assertThat(calls).filteredOn("p0"::equals).hasSize(runs);
        assertThat(calls).filteredOn("p7"::equals).hasSize(count);
    }

    @Test
    void anExecutorGetsEachNameOnce() {
        List<Runnable> queued = new ArrayList<>();
        for (String table : List.of("a", "b", "a")) {
            partitions.forEach("send " + table, queued::add, partition -> calls.add(table + partition.number()));
        }

        queued.forEach(Runnable::run);

        assertThat(calls).hasSize(16).doesNotHaveDuplicates();
    }

    @Test
    void anotherNameDoesNotWait() {
        inBackground(() -> call(Form.NAMED, 7, "a"));

        partitions.forEach("other", partition -> calls.add("other" + partition.number()));

        assertThat(calls).hasSize(9).contains("other0");
    }

    @Test
    void withOtherValuesItWaitsForItsTurn() throws Exception {
        Caller first = sendInBackground("a");
        Caller second = sendInBackground("b");
        assertThat(calls).contains("a0").doesNotContain("b0");

        proceed.complete(true);
        first.result.get();
        second.result.get();

        assertThat(calls).hasSize(16).doesNotHaveDuplicates();
    }

    /** Otherwise the older value would win, or the callers' transactions would lock their rows in opposite orders. */
    @ParameterizedTest
    @ValueSource(strings = {"a b", "a b a", "a b b"})
    void callsWithDifferentValuesVisitThePartitionsInOneOrder(String values) throws Exception {
        List<String> tables =
                Stream.of(values.split(" ", -1)).map(String::intern).toList();
        List<Caller> callers = tables.stream().map(this::sendInBackground).toList();
        assertThat(calls).containsExactly("a0");

        proceed.complete(true);
        for (Caller caller : callers) {
            caller.result.get();
        }

        assertThat(calls).hasSize(8 * tables.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWaitEndsWithAnInterruptOrAtItsLimit(boolean interrupt) {
        sendInBackground("a");
        Caller second = sendInBackground("b");

        if (interrupt) {
            second.thread.interrupt();
        } else {
            partitions.reportStuckAfter(Duration.ofMillis(1));
        }

        assertThatThrownBy(second.result::get).hasMessageContaining("has stopped waiting");
        assertThat(calls).contains("b1", "b7").doesNotContain("b0");
    }

    @Test
    void aWaitForAnEqualCallEndsWithASkip() throws Exception {
        sendInBackground("a");
        Caller second = sendInBackground("a");

        partitions.reportStuckAfter(Duration.ofMillis(1));

        second.result.get();
        assertThat(calls).containsOnlyOnce("a0", "a7");
    }

    @Test
    void anotherTaskThroughTheSameLambdaNeitherWaitsNorIsDropped() {
        sendInBackground("a");

        partitions.forEach(wrap(number -> calls.add("other" + number)));

        assertThat(calls).hasSize(9).contains("other0");
    }

    @Test
    void anExecutorGetsEachTaskThroughTheSameLambdaOnce() {
        List<Runnable> queued = new ArrayList<>();
        for (int round = 0; round < 2; round++) {
            partitions.forEach(queued::add, wrap(number -> calls.add("a" + number)));
            partitions.forEach(queued::add, wrap(number -> calls.add("b" + number)));
        }

        queued.forEach(Runnable::run);

        assertThat(calls).hasSize(16).doesNotHaveDuplicates();
    }

    @Test
    void anActionMayCallItself() {
        descend(2);

        assertThat(calls).hasSize(64);
    }

    private void descend(int depth) {
        if (depth == 0) {
            calls.add("leaf");
        } else {
            partitions.forEach(partition -> descend(depth - 1));
        }
    }
}
