package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

public class PendingAssignmentsTest {
    private volatile boolean held = true;
    private final PendingAssignments pending = new PendingAssignments(() -> held);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    public void addingAndSettlingWaitForEarlierCommitsAndBlockNoLaterOne(boolean adds) {
        Consumer<String> change = adds ? key -> pending.add(Map.of(key, "2 1")) : key -> pending.settle(Set.of(key));
        if (!adds) {
            pending.add(Map.of("turn", "2 1"));
        }
        Thread changing = new Thread(() -> change.accept("turn"));

        Map<String, String> before = pending.repeat(Map.of(), all -> {
            changing.start();
            await().until(() -> adds == pending.repeat(Map.of(), later -> later.containsKey("turn")));
            await().until(
                            changing::getState,
                            state -> state == Thread.State.TIMED_WAITING || state == Thread.State.TERMINATED);
            assertThat(changing.isAlive()).isTrue();
            return all;
        });

        assertThat(before.containsKey("turn")).isNotEqualTo(adds);
        await().until(() -> !changing.isAlive());
    }

    @Test
    void nothingIsAwaitedWhenTheTermIsOver() {
        held = false;
        Map<String, String> repeated = pending.repeat(Map.of("done", "1"), all -> {
            pending.add(Map.of("turn", "2 1"));
            return all;
        });

        assertThat(repeated).containsOnlyKeys("done");
    }
}
