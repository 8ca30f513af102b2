package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An action runs once at a time on a partition, and no task is dropped for another. */
@NullMarked
class ForEachOverlapTest {

    private final MemoryCluster cluster = new MemoryCluster();
    private final Partitions partitions = cluster.start();
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

    private record Caller(Thread thread, FutureTask<Boolean> result) {}

    @BeforeEach
    void awaitAll() {
        MemoryCluster.awaitHeld(partitions, MemoryCluster.COUNT);
    }

    @AfterEach
    void close() {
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
        FutureTask<Boolean> result = new FutureTask<>(() -> send(table), true);
        Thread thread = new Thread(result);
        thread.start();
        await().until(() -> result.isDone() || LockSupport.getBlocker(thread) != null);
        return new Caller(thread, result);
    }

    @Test
    void theSameActionSkipsOnlyThePartitionOnWhichItIsRunning() throws Exception {
        Caller first = sendInBackground("a");

        send("a");
        assertThat(calls).containsExactly("a0", "a1", "a2", "a3", "a4", "a5", "a6", "a7");

        proceed.complete(true);
        first.result.get();
        send("a");
        assertThat(calls).filteredOn("a0"::equals).hasSize(2);
    }

    @Test
    void withOtherValuesItWaitsForItsTurn() throws Exception {
        Caller first = sendInBackground("a");
        Caller second = sendInBackground("b");
        assertThat(calls).containsExactly("a0");

        proceed.complete(true);
        first.result.get();
        second.result.get();

        assertThat(calls).hasSize(16).doesNotHaveDuplicates();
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
