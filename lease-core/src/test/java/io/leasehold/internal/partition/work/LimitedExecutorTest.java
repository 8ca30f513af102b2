package io.leasehold.internal.partition.work;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LimitedExecutorTest {
    @Test
    void tasksBeyondTheLimitWaitForAWorkerThatIsRunning() {
        List<Runnable> workers = new ArrayList<>();
        List<Integer> done = new ArrayList<>();
        LimitedExecutor executor = new LimitedExecutor(workers::add, 2);

        List.of(1, 2, 3, 4).forEach(task -> executor.execute(() -> done.add(task)));
        assertThat(workers).hasSize(2);
        workers.remove(0).run();
        assertThat(done).containsExactly(1, 3, 4);
        executor.execute(() -> done.add(5));

        assertThat(workers).hasSize(2);
    }
}
