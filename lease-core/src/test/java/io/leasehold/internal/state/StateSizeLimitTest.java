package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.PassedSession;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateSession;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StateSizeLimitTest {
    private static final int LIMIT = 100;

    private final StateSession session = new PassedSession(MemoryStores.state().open(1, "a", "id")) {
        @Override
        public long sizeLimit() {
            return LIMIT;
        }
    };
    private final StateSizeLimit limit = new StateSizeLimit("orders", session);

    private boolean accepts(String key, String value) {
        return catchThrowable(() -> limit.check(new StateChange(Map.of(key, value), Set.of()))) == null;
    }

    @Test
    void theLimitCountsEncodedBytes() {
        Map.of("x", 92, "\"", 46, "€", 30, Character.toString(1), 15).forEach((character, most) -> {
            assertThat(accepts("a", character.repeat(most))).isTrue();
            assertThat(accepts("a", character.repeat(most + 1))).isFalse();
        });
    }

    @Test
    void aStateThatIsAlreadyTooLargeCanChangeButNotGrow() {
        assertThat(accepts("b", "1")).isTrue();
        session.write(Map.of("a", "x".repeat(2 * LIMIT)));

        assertThat(accepts("a", "y".repeat(2 * LIMIT))).isTrue();
        assertThat(accepts("b", "1")).isFalse();
    }
}
