package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnsettledTest {
    private volatile boolean held = true;
    private final Unsettled unsettled = new Unsettled(() -> held);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTurnIsAddedAndSettledWhenTheCommitsBeforeAreOverAndNoOtherWaitsForThat(boolean adds) {
        Consumer<String> change = adds ? key -> unsettled.add(key, "2 1") : unsettled::settle;
        if (!adds) {
            unsettled.add("turn", "2 1");
        }
        Thread changing = new Thread(() -> change.accept("turn"));

        Map<String, String> before = unsettled.repeat(Map.of(), all -> {
            changing.start();
            await().until(() -> adds == unsettled.repeat(Map.of(), later -> later.containsKey("turn")));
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
        Map<String, String> repeated = unsettled.repeat(Map.of("done", "1"), all -> {
            unsettled.add("turn", "2 1");
            return all;
        });

        assertThat(repeated).containsOnlyKeys("done");
    }
}
