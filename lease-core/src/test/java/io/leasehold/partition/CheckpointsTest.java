package io.leasehold.partition;

import static io.leasehold.partition.MemoryCluster.COUNT;
import static io.leasehold.partition.MemoryCluster.LONG;
import static io.leasehold.partition.MemoryCluster.awaitHeld;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.QuietLog;
import io.leasehold.memory.MemoryStores;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator reads and replaces the checkpoints of a partition. */
@ExtendWith(QuietLog.class)
class CheckpointsTest {
    private final MemoryCluster cluster = new MemoryCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    private Partitions start(Partitions.Handler handler, boolean records) {
        cluster.offersRecords = records;
        return cluster.start(handler);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyInstanceReadsThemAndOnlyTheOwnerReplacesThem(boolean records) {
        Partitions first = start(new Partitions.Handler() {}, records);
        awaitHeld(first, COUNT);
        Partitions second = start(new Partitions.Handler() {}, records);
        awaitHeld(second, COUNT / 2);

        first.held().get(0).state().commit("position", "17");

        assertThat(first.checkpoints(0)).isEqualTo(Map.of("position", "17"));
        assertThat(second.checkpoints(0)).isEqualTo(Map.of("position", "17"));
        assertThatThrownBy(() -> second.replaceCheckpoints(0, Map.of()))
                .isInstanceOf(NotHolderException.class)
                .hasMessageContaining("not replaced, because it belongs to the instance ");
        assertThat(first.checkpoints(0)).isEqualTo(Map.of("position", "17"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void typedValuesMoveWithTheirPartition(boolean records) {
        record Cursor(int partition, Instant time) {}
        Partitions first = start(new Partitions.Handler() {}, records);
        awaitHeld(first, COUNT);
        for (Partition partition : first.held()) {
            partition.state().commitValue("cursor", new Cursor(partition.number(), Instant.EPOCH));
        }

        Partitions second = start(new Partitions.Handler() {}, records);
        awaitHeld(second, COUNT / 2);

        assertThat(second.held())
                .isNotEmpty()
                .allSatisfy(partition -> assertThat(partition.state().get("cursor", Cursor.class))
                        .contains(new Cursor(partition.number(), Instant.EPOCH)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneCheckpointIsSetIfItHasTheExpectedValueAfterTheWorkHasStopped(boolean records) {
        Partitions partitions = start(
                new Partitions.Handler() {
                    @Override
                    public void end(Partition partition) {
                        partition.state().commit(Map.of("position", "2", "other", "kept"));
                    }
                },
                records);
        awaitHeld(partitions, COUNT);
        partitions.held().get(3).state().commit("position", "1");
        Map<String, String> next = Map.of("position", "5");

        assertThatThrownBy(() -> partitions.setCheckpoints(3, next, Map.of("position", "1")))
                .hasMessageContaining("isn't the expected one");
        awaitHeld(partitions, COUNT);
        assertThat(partitions.setCheckpoints(3, next, Map.of("position", "2"))).isEqualTo(Map.of("position", "2"));

        awaitHeld(partitions, COUNT);
        assertThat(partitions.held().get(3).state().entries()).isEqualTo(Map.of("position", "5", "other", "kept"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWorkStopsBeforeAReplacementAndBeginsAgainWithIt(boolean records) {
        List<Map<String, String>> found = new CopyOnWriteArrayList<>();
        Partitions partitions = start(
                new Partitions.Handler() {
                    @Override
                    public void begin(Partition partition) {
                        if (partition.number() == 3) {
                            found.add(partition.state().entries());
                        }
                    }

                    @Override
                    public void end(Partition partition) {
                        partition.state().commit(Map.of("position", "at the end", "other", "too"));
                    }
                },
                records);
        awaitHeld(partitions, COUNT);
        await().atMost(LONG).until(() -> found.size() == 1);
        List<Partition> before = partitions.held();

        partitions.replaceCheckpoints(3, Map.of("position", "5"));
        await().atMost(LONG).until(() -> found.size() == 2);

        assertThat(found.get(1)).isEqualTo(Map.of("position", "5"));
        assertThat(partitions.held().get(3).epoch()).isGreaterThan(before.get(3).epoch());
        assertThat(before).filteredOn(partition -> !partition.isHeld()).containsExactly(before.get(3));
    }

    @Test
    void aCheckpointThatKeepsTheWorkFromBeginningCanBeReplaced() {
        Partitions partitions = cluster.start(new Partitions.Handler() {
            @Override
            public void begin(Partition partition) {
                if (partition.number() == 3 && partition.state().get("position").isEmpty()) {
                    throw new IllegalStateException("no position");
                }
            }
        });
        await().atMost(LONG).until(() -> !partitions.problems().isEmpty());

        partitions.replaceCheckpoints(3, Map.of("position", "5"));

        await().atMost(LONG).until(() -> partitions.problems().isEmpty());
        awaitHeld(partitions, COUNT);
    }

    @Test
    void aLostStateOfAMemberLeaseIsReportedWithItsRemedy() {
        Partitions before = cluster.start();
        awaitHeld(before, COUNT);
        assertThat(before.stateFailure()).isEmpty();
        before.close();

        cluster.replaceState("feeds-0", MemoryStores.state());
        Partitions after = cluster.start();

        await().atMost(LONG).until(() -> after.stateFailure().isPresent());
        assertThat(after.stateFailure().orElseThrow()).contains("was lost", "empty the field 'state'");
        assertThat(after.held()).isEmpty();
    }

    @Test
    void badRequestsAreRefused() {
        Partitions partitions = cluster.start();
        awaitHeld(partitions, COUNT);

        assertThatThrownBy(() -> partitions.checkpoints(COUNT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("feeds has no partition 8. Choose a number from 0 to 7.");
        assertThatThrownBy(() -> partitions.replaceCheckpoints(0, Map.of("key", "\ud800")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(partitions.held()).extracting(Partition::epoch).containsOnly(1L);
        partitions.close();
        assertThatThrownBy(() -> partitions.replaceCheckpoints(0, Map.of())).hasMessageContaining("aren't started");
    }
}
