package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.partition.PartitionWiring;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The wiring for the starter's list of instances and for {@code lease.spread}. */
class NotesAndHintsTest {
    private final MemoryCluster cluster = new MemoryCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void anotherInstanceReadsTheNote() {
        cluster.start(
                new Partitions.Handler() {}, first -> PartitionWiring.of(first).publishNote(() -> "ready"));
        Partitions second = cluster.start();

        await().untilAsserted(() ->
                assertThat(PartitionWiring.of(second).overview().notes()).containsValue("ready"));
    }

    @Test
    void aHintStoresNoCountThatOthersWouldHaveToMatch() {
        Partitions hint = cluster.start(
                new Partitions.Handler() {}, own -> PartitionWiring.of(own).useAsHint());
        MemoryCluster.awaitHeld(hint, MemoryCluster.COUNT);

        assertThat(cluster.stores(hint.name() + "-0").state().snapshot()).containsEntry("partitions", "0");
    }
}
