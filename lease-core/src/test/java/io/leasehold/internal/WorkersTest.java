package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.file.LogCapture;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

class WorkersTest {
    @Test
    void theFirstFailureOfEachStreakIsLoggedAndTheLoopGoesOn() {
        Iterator<Boolean> fails =
                List.of(true, true, true, false, true, true, false).iterator();
        try (LogCapture log = new LogCapture(Workers.class)) {
            Workers.repeat(() -> {
                if (fails.next()) {
                    throw new NoClassDefFoundError("simulated");
                }
                return fails.hasNext();
            });

            assertThat(log.loggers()).hasSize(2);
        }
        assertThat(fails).isExhausted();
    }

    @Test
    void aFailureThatCannotBeLoggedDoesNotEndTheLoop() {
        Iterator<Boolean> fails = List.of(true, true, false).iterator();
        Workers.repeat(() -> {
            if (fails.next()) {
                throw new Unloggable();
            }
            return false;
        });

        assertThat(fails).isExhausted();
    }

    private static final class Unloggable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new OutOfMemoryError("simulated");
        }
    }
}
