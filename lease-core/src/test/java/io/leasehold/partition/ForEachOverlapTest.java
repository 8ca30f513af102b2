package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.internal.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One thread at a time runs the actions of one name on a partition. No action is dropped for one of another name. */
class ForEachOverlapTest {
    private final MemoryCluster cluster = new MemoryCluster();
    private final Partitions partitions = cluster.start();
    private final List<Integer> served = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

    @BeforeEach
    void awaitAll() {
        MemoryCluster.awaitHeld(partitions, MemoryCluster.COUNT);
    }

    @AfterEach
    void close() {
        proceed.complete(true);
        cluster.close();
    }

    private void serve(Partition partition) {
        served.add(partition.number());
    }

    /** Returns when another thread has run {@code first} in an action named "send", and blocks there on partition 0. */
    private CompletableFuture<Void> blockSend(Runnable first) {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Void> call = CompletableFuture.runAsync(
                () -> partitions.forEach("send", partition -> {
                    if (partition.number() == 0) {
                        first.run();
                        blocked.complete(true);
                        proceed.join();
                    }
                }),
                Workers.SHARED);
        blocked.join();
        return call;
    }

    @Test
    void aPartitionIsSkippedOnlyWhileAnotherThreadRunsTheSameName() {
        CompletableFuture<Void> first = blockSend(() -> {});

        partitions.forEach("send", this::serve);
        partitions.forEach("send", this::serve);
        assertThat(served).hasSize(14).doesNotContain(0);

        proceed.complete(true);
        first.join();
        partitions.forEach("send", this::serve);
        assertThat(served).containsOnlyOnce(0);
    }

    @Test
    void aBusyPartitionComesLastAndIsServedIfItIsFreeByThen() {
        CompletableFuture<Void> first = blockSend(() -> {});

        partitions.forEach("send", partition -> {
            proceed.complete(true);
            first.join();
            serve(partition);
        });

        assertThat(served).containsExactly(1, 2, 3, 4, 5, 6, 7, 0);
    }

    @Test
    void anExecutorSkipsItTooAndGetsItAgainLater() {
        CompletableFuture<Void> first = blockSend(() -> {});

        partitions.forEach("send", Runnable::run, this::serve);
        assertThat(served).containsExactly(1, 2, 3, 4, 5, 6, 7);

        proceed.complete(true);
        first.join();
        partitions.forEach("send", Runnable::run, this::serve);
        assertThat(served).containsOnlyOnce(0);
    }

    @Test
    void anotherNameNeitherWaitsNorIsSkipped() {
        CompletableFuture<Void> first = blockSend(() -> {});

        partitions.forEach("other", this::serve);

        assertThat(served).hasSize(8);
        assertThat(first).isNotDone();
    }

    @Test
    void anExecutorGetsEachNameOnce() {
        List<Runnable> queued = new ArrayList<>();
        List<String> calls = new ArrayList<>();
        for (String table : List.of("a", "b", "a")) {
            partitions.forEach("send " + table, queued::add, partition -> calls.add(table + partition.number()));
        }

        queued.forEach(Runnable::run);

        assertThat(calls).hasSize(16).doesNotHaveDuplicates();
    }

    @Test
    void aNestedActionOfTheSameNameRunsAndLeavesThePartitionBusy() {
        CompletableFuture<Void> first = blockSend(() -> partitions.forEach("send", this::serve));
        assertThat(served).hasSize(8);

        partitions.forEach("send", this::serve);

        assertThat(served).hasSize(15).containsOnlyOnce(0);
        assertThat(first).isNotDone();
    }

    @Test
    void aFailedActionFreesItsNameForOtherThreads() {
        assertThatThrownBy(() -> partitions.forEach("send", partition -> {
                    throw new IllegalStateException("failed");
                }))
                .hasMessage("failed");

        CompletableFuture.runAsync(() -> partitions.forEach("send", this::serve), Workers.SHARED)
                .join();

        assertThat(served).hasSize(8);
    }
}
