package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SuspendableClientTest {
    private final List<Integer> closed = new ArrayList<>();
    private final SuspendableClient<Integer> clients =
            new SuspendableClient<>(new AtomicInteger()::incrementAndGet, closed::add);

    @Test
    void aSuspensionCutsOffNoCall() {
        var first = clients.use();
        var second = clients.use();

        clients.suspend();
        first.close();
        first.close();
        assertThat(closed).isEmpty();

        second.close();
        assertThat(closed).containsExactly(1);
    }

    @Test
    void noClientIsCreatedAfterTheClose() {
        clients.suspend();
        clients.close();
        clients.resume();

        assertThatThrownBy(clients::get).hasMessageContaining("closed");
    }

    @Test
    void aClientOutlivesACallOnlyAfterTheSuspension() {
        clients.suspend();
        clients.use().close();
        assertThat(closed).containsExactly(1, 2);

        clients.resume();
        clients.use().close();
        assertThat(closed).containsExactly(1, 2);
        assertThat(clients.get()).isEqualTo(3);
    }
}
