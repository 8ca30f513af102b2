package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Programs that call the starter's wiring themselves keep working. */
@SuppressWarnings("deprecation")
class DeprecatedWiringTest {
    private final MemoryCluster cluster = new MemoryCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void anotherInstanceReadsTheNote() {
        cluster.start(new Partitions.Handler() {}, first -> first.tellOthers(() -> "ready"));
        Partitions second = cluster.start();

        await().untilAsserted(() -> assertThat(second.notes()).containsValue("ready"));
    }

    @Test
    void aHintStoresNoCountThatOthersWouldHaveToMatch() {
        Partitions hint = cluster.start(new Partitions.Handler() {}, Partitions::useAsHint);
        MemoryCluster.awaitHeld(hint, MemoryCluster.COUNT);

        assertThat(cluster.stores(hint.name() + "-0").state().snapshot()).containsEntry("partitions", "0");
    }
}
