package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualTime;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionsTest {
    private static final int COUNT = 12;
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofSeconds(2);

    private final Map<String, Partitions.Stores> stores = new ConcurrentHashMap<>();
    private final List<Partitions> started = new ArrayList<>();

    private final class Instance implements Partitions.Handler {
        final Set<Integer> worksOn = ConcurrentHashMap.newKeySet();
        final Set<Integer> begunTwice = ConcurrentHashMap.newKeySet();
        final Partitions partitions;

        /** The work on the first partition can't be stopped. */
        volatile boolean stuck;

        /** It may be slow, but never so slow that its lease runs out. */
        Instance() {
            this(Duration.ofHours(1));
        }

        Instance(Duration ttl) {
            partitions = new Partitions(
                    LeaseSettings.builder("feeds")
                            .ttl(ttl)
                            .stepDownTimeout(ttl.dividedBy(3))
                            .renewInterval(Duration.ofMillis(100))
                            .build(),
                    COUNT,
                    1,
                    settings -> stores.computeIfAbsent(
                            settings.name(), name -> new Partitions.Stores(MemoryStores.lease(), MemoryStores.state())),
                    this);
        }

        Instance start() {
            started.add(partitions);
            partitions.start();
            return this;
        }

        void awaitHeld(int number) {
            await().atMost(LONG).until(() -> partitions.held().size() == number && worksOn.size() == number);
        }

        @Override
        public void begin(Partition partition) {
            if (!worksOn.add(partition.number())) {
                begunTwice.add(partition.number());
            }
        }

        @Override
        public void end(Partition partition) {
            if (stuck && partition.number() == 0) {
                throw new IllegalStateException("can't end");
            }
            worksOn.remove(partition.number());
        }
    }

    private record Detector(String process, String ended) implements CrashDetector {
        @Override
        public boolean hasEnded(String other, boolean overdue) {
            return other.equals(ended);
        }
    }

    @AfterEach
    void close() {
        started.forEach(Partitions::close);
    }

    @Test
    void partitionsMoveWithTheirCheckpointsToAnInstanceThatJoinsAndBackWhenItLeaves() {
        Instance first = new Instance().start();
        first.awaitHeld(COUNT);
        List<Partition> old = first.partitions.held();
        old.forEach(partition -> partition.state().commit("position", "at " + partition.number()));

        Instance second = new Instance().start();
        second.awaitHeld(COUNT / 2);
        first.awaitHeld(COUNT / 2);
        assertThat(first.worksOn).doesNotContainAnyElementsOf(second.worksOn);
        second.partitions.forEach(
                "work",
                partition -> assertThat(partition.state().get("position")).contains("at " + partition.number()));
        Partition moved = old.get(second.partitions.held().get(0).number());
        assertThat(moved.isHeld()).isFalse();
        assertThatThrownBy(() -> moved.state().commit("position", "too late")).isInstanceOf(NotHolderException.class);
        await().atMost(LONG).untilAsserted(() -> {
            Partitions.Status status = first.partitions.status();
            assertThat(status).isEqualTo(new Partitions.Status(COUNT, 6, 6, 0, 6, status.instances(), null));
            assertThat(status.instances().values()).extracting(List::size).containsExactly(6, 6);
        });

        second.partitions.close();
        assertThat(second.worksOn).isEmpty();
        first.awaitHeld(COUNT);
        first.partitions.forEach(
                "work",
                partition -> assertThat(partition.state().get("position")).contains("at " + partition.number()));
    }

    /** An application's start waits while partitions are free. */
    @Test
    void thePartitionsOfACrashedHolderAreFreeBeforeItsLeaseIsClaimed() {
        Instance first = new Instance();
        first.partitions.prepareLeases(lease -> lease.addCrashDetector(new Detector("first", "")));
        first.start().awaitHeld(COUNT);
        Instance second = new Instance();
        second.partitions.prepareLeases(lease -> {
            if (lease.settings().name().equals("feeds-0")) {
                lease.addCrashDetector(new Detector("second", "first"));
                lease.rest(Duration.ofHours(1));
            }
        });
        second.start().awaitHeld(COUNT / 2);
        await().atMost(LONG).until(() -> second.partitions.status().free() == COUNT / 2);
    }

    @Test
    void anActionThatFailsForOnePartitionKeepsNoOtherFromItsTurn() {
        Instance instance = new Instance().start();
        instance.awaitHeld(COUNT);
        Set<Integer> done = new TreeSet<>();
        assertThatThrownBy(() -> instance.partitions.forEach("work", partition -> {
                    if (partition.number() < 2) {
                        throw new IllegalStateException("failed for " + partition.number());
                    }
                    done.add(partition.number());
                }))
                .hasMessage("failed for 0")
                .hasSuppressedException(new IllegalStateException("failed for 1"));
        assertThat(done).hasSize(COUNT - 2);
    }

    @Test
    void anInstanceThatWasClosedCanStartAgain() {
        Instance instance = new Instance().start();
        instance.awaitHeld(COUNT);
        instance.partitions.close();
        assertThat(instance.partitions.held()).isEmpty();
        instance.start().awaitHeld(COUNT);
    }

    @Test
    @Tag("slow")
    void workThatGoesOnAfterACloseIsStoppedBeforeItBeginsAgain() {
        Instance instance = new Instance(SHORT).start();
        instance.awaitHeld(COUNT);
        instance.stuck = true;
        instance.partitions.close();
        instance.start();
        await().atMost(LONG).until(() -> instance.partitions.held().size() >= COUNT - 1);
        instance.stuck = false;
        instance.awaitHeld(COUNT);
        assertThat(instance.begunTwice).isEmpty();
    }

    @Test
    void anActionThatHangsKeepsNoOtherPartitionIdle() {
        Instance instance = new Instance(SHORT);
        List<LeaderLease> leases = new CopyOnWriteArrayList<>();
        ManualTime time = new ManualTime();
        instance.partitions.prepareLeases(lease -> leases.add(time.drive(lease)));
        instance.start().awaitHeld(COUNT);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CompletableFuture<Void> action = CompletableFuture.runAsync(
                () -> instance.partitions.forEach("work", partition -> answer.join()), Workers.SHARED);
        await().until(() -> answer.getNumberOfDependents() > 0);
        leases.get(0).stepDown();
        time.advanceUntil(SHORT.dividedBy(50), () -> instance.partitions.held().size() == COUNT - 1);
        answer.complete(true);
        action.join();
        time.advanceUntil(SHORT.dividedBy(50), () -> instance.partitions.held().size() == COUNT);
    }

    @Test
    void aLoneInstanceResumesItsOtherPartitionsWhileOneActionDelaysTheEndOfItsTerm() {
        Instance instance = new Instance(Duration.ofHours(1));
        List<LeaderLease> leases = new CopyOnWriteArrayList<>();
        instance.partitions.prepareLeases(leases::add);
        instance.start().awaitHeld(COUNT);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        Workers.SHARED.execute(() -> instance.partitions.forEach("work", partition -> answer.join()));
        await().until(() -> answer.getNumberOfDependents() > 0);
        try {
            leases.forEach(LeaderLease::stepDown);

            instance.awaitHeld(COUNT - 1);

            assertThat(leases).anyMatch(lease -> lease.status().phase() == Phase.DRAINING);
        } finally {
            answer.complete(true);
        }
    }

    @Test
    void aCloseNeedsNoThread() {
        Instance instance = new Instance().start();
        instance.awaitHeld(COUNT);
        ThreadPoolExecutor workers = (ThreadPoolExecutor) Workers.SHARED;
        ThreadFactory threads = workers.getThreadFactory();
        Thread here = Thread.currentThread();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        workers.setThreadFactory(task -> {
            if (Thread.currentThread() == here) {
                throw new OutOfMemoryError("simulated");
            }
            return threads.newThread(task);
        });
        try {
            assertThatThrownBy(() -> {
                        while (true) {
                            workers.execute(release::join);
                        }
                    })
                    .isInstanceOf(OutOfMemoryError.class);
            assertThatCode(instance.partitions::close).doesNotThrowAnyException();
        } finally {
            workers.setThreadFactory(threads);
            release.complete(true);
        }
        assertThat(instance.worksOn).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1, 10_001})
    void aNumberOfPartitionsThatCannotBeIsRefused(int count) {
        assertThatThrownBy(() -> new Partitions(
                        LeaseSettings.builder("feeds").build(),
                        count,
                        1,
                        settings -> new Partitions.Stores(MemoryStores.lease(), MemoryStores.state()),
                        new Partitions.Handler() {}))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("partitions is " + count);
    }
}
