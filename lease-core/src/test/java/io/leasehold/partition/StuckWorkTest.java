package io.leasehold.partition;

import static io.leasehold.partition.MemoryCluster.COUNT;
import static io.leasehold.partition.MemoryCluster.LONG;
import static io.leasehold.partition.MemoryCluster.awaitHeld;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.leasehold.QuietLog;
import io.leasehold.internal.Workers;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A call that hangs blocks only its partition, and is reported. */
@ExtendWith(QuietLog.class)
@Tag("slow")
class StuckWorkTest {
    private static final int STUCK = COUNT - 1;

    private final MemoryCluster cluster = new MemoryCluster();
    private final CompletableFuture<Boolean> release = new CompletableFuture<>();

    private final Partitions.Handler endHangs = new Partitions.Handler() {
        @Override
        public void end(Partition partition) {
            hangIfStuck(partition);
        }
    };

    private void hangIfStuck(Partition partition) {
        if (partition.number() == STUCK) {
            release.join();
        }
    }

    private Partitions startAlone(Partitions.Handler handler) {
        Partitions partitions = cluster.start(handler, each -> each.reportStuckAfter(Duration.ofMillis(200)));
        awaitHeld(partitions, COUNT);
        return partitions;
    }

    private static void awaitProblem(Partitions partitions, Kind kind) {
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(partitions.problems())
                        .extracting(PartitionProblem::partition, PartitionProblem::kind)
                        .containsExactly(tuple(STUCK, kind)));
    }

    @AfterEach
    void close() {
        release.complete(true);
        cluster.close();
    }

    @Test
    void aBeginThatHangsIsReported() {
        Partitions partitions = startAlone(new Partitions.Handler() {
            @Override
            public void begin(Partition partition) {
                hangIfStuck(partition);
            }
        });

        awaitProblem(partitions, Kind.BEGIN_HANGS);
        release.complete(true);

        await().atMost(LONG).until(() -> partitions.problems().isEmpty());
    }

    @Test
    void anEndThatHangsHoldsBackNoOtherTransfer() {
        Partitions first = cluster.start(endHangs, each -> each.reportStuckAfter(Duration.ofMillis(200)));
        awaitHeld(first, COUNT);
        await().atMost(LONG).until(() -> first.problems().isEmpty());

        Partitions second = cluster.start();
        awaitHeld(second, COUNT / 2 - 1);
        awaitProblem(first, Kind.END_HANGS);
        release.complete(true);

        awaitHeld(second, COUNT / 2);
    }

    @Test
    void anEndThatHangsAtTheCloseHoldsBackNoOtherPartition() {
        Partitions first = cluster.start();
        awaitHeld(first, COUNT);
        Partitions second = cluster.start(endHangs);
        awaitHeld(second, COUNT / 2);
        assertThat(second.held()).extracting(Partition::number).contains(STUCK);

        CompletableFuture<Void> closing = CompletableFuture.runAsync(second::close, Workers.SHARED);
        awaitHeld(first, COUNT - 1);
        assertThat(first.held()).extracting(Partition::number).doesNotContain(STUCK);
        release.complete(true);

        closing.join();
        awaitHeld(first, COUNT);
    }

    @Test
    void anInstanceThatWaitsForAllItsWorkAtTheCloseIsNoReceiverAnyMore() {
        Partitions first = cluster.start();
        awaitHeld(first, COUNT);
        Partitions second = cluster.start(new Partitions.Handler() {
            @Override
            public void end(Partition partition) {
                release.join();
            }
        });
        awaitHeld(second, COUNT / 2);

        CompletableFuture<Void> closing = CompletableFuture.runAsync(second::close, Workers.SHARED);
        await().until(() -> first.status().instances().size() == 1);
        assertThat(first.held()).hasSize(COUNT / 2);
        release.complete(true);

        closing.join();
        awaitHeld(first, COUNT);
    }

    @Test
    void anActionThatHangsIsReportedAndItsPartitionStays() {
        Partitions first = startAlone(new Partitions.Handler() {});
        CompletableFuture<Void> action =
                CompletableFuture.runAsync(() -> first.forEach("work", this::hangIfStuck), Workers.SHARED);
        awaitProblem(first, Kind.ACTION_HANGS);

        Partitions second = cluster.start();
        awaitHeld(second, COUNT / 2);

        assertThat(second.held()).extracting(Partition::number).doesNotContain(STUCK);
        release.complete(true);
        action.join();
    }

    @Test
    void aPartitionMovesOnlyAfterItsActionHasReturned() {
        Partitions first = cluster.start();
        awaitHeld(first, COUNT);
        Partition stuck = first.held().get(STUCK);
        first.forEach("work", Workers.SHARED, this::hangIfStuck);
        await().until(() -> release.getNumberOfDependents() > 0);

        Partitions second = cluster.start();
        awaitHeld(second, COUNT / 2 - 1);

        assertThat(stuck.isEnding()).isTrue();
        stuck.state().commit("position", "the last one");
        release.complete(true);
        awaitHeld(second, COUNT / 2);
        assertThat(second.checkpoints(STUCK)).containsEntry("position", "the last one");
    }

    @Test
    void onAnExecutorAnActionThatHangsTakesOneThreadAndBlocksNoOtherPartition() {
        Partitions partitions = startAlone(new Partitions.Handler() {});
        AtomicIntegerArray runs = new AtomicIntegerArray(COUNT);

        await().atMost(LONG).until(() -> {
            partitions.forEach("work", Workers.SHARED, partition -> {
                int run = runs.incrementAndGet(partition.number());
                hangIfStuck(partition);
                if (run == 1) {
                    throw new IllegalStateException("logged");
                }
            });
            return runs.get(0) > 2 && runs.get(STUCK) > 0;
        });

        assertThat(runs.get(STUCK)).isOne();
        awaitProblem(partitions, Kind.ACTION_HANGS);
    }

    @Test
    void differentActionsDoNotSkipEachOther() {
        Partitions partitions = cluster.start();
        awaitHeld(partitions, COUNT);
        List<Runnable> queue = new ArrayList<>();
        List<String> runs = new ArrayList<>();

        for (int call = 0; call < 2; call++) {
            partitions.forEach("send", queue::add, partition -> runs.add("send"));
            partitions.forEach("clean", queue::add, partition -> runs.add("clean"));
        }
        queue.forEach(Runnable::run);

        assertThat(runs).hasSize(2 * COUNT).containsOnly("send", "clean");
    }

    @Test
    void anExecutorWithAShortQueueGetsEveryPartitionInTurn() {
        Partitions partitions = cluster.start();
        awaitHeld(partitions, COUNT);
        List<Runnable> queue = new ArrayList<>();
        List<Partition> polled = new ArrayList<>();
        List<Partition> cleaned = new ArrayList<>();
        Map<String, Consumer<Partition>> jobs = Map.of("poll", polled::add, "clean", cleaned::add);
        Executor limited = task -> {
            if (queue.size() == 2) {
                throw new RejectedExecutionException();
            }
            queue.add(task);
        };

        for (int call = 0; call < COUNT / 2; call++) {
            for (String job : List.of("poll", "clean")) {
                assertThatThrownBy(() -> partitions.forEach(job, limited, requireNonNull(jobs.get(job))))
                        .isInstanceOf(RejectedExecutionException.class);
                queue.forEach(Runnable::run);
                queue.clear();
            }
        }

        assertThat(polled).isEqualTo(partitions.held());
        assertThat(cleaned).isEqualTo(partitions.held());
    }

    @Test
    void anErrorOfAPollIsReported() {
        Partitions partitions = cluster.start(
                new Partitions.Handler() {},
                each -> PartitionWiring.of(each).publishNote(() -> {
                    throw new NoClassDefFoundError("missing");
                }));

        await().atMost(LONG).until(() -> partitions.status().failure() != null);

        assertThat(partitions.status().failure()).contains("NoClassDefFoundError");
    }

    @Test
    void aQueuedActionDoesNotRunAfterItsPartitionHasStopped() {
        Partitions partitions = cluster.start();
        awaitHeld(partitions, COUNT);
        List<Runnable> queue = new ArrayList<>();
        List<Partition> done = new ArrayList<>();

        partitions.forEach("work", queue::add, done::add);
        partitions.close();
        queue.forEach(Runnable::run);

        assertThat(queue).hasSize(COUNT);
        assertThat(done).isEmpty();
    }

    @Test
    void aTimeThatIsNotPositiveIsRefused() {
        assertThatThrownBy(() -> cluster.start().reportStuckAfter(Duration.ZERO))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("stuck-after is PT0S");
    }
}
