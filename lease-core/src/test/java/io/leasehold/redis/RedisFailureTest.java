package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class RedisFailureTest {
    @Test
    void causesThatFormACycleAreDescribedOnce() {
        Throwable closed = new IOException("closed");
        Throwable reset = new IOException("reset", closed);
        closed.initCause(reset);

        // An endless loop would ignore the interrupt of the usual timeout.
        RedisFailure failure = assertTimeoutPreemptively(
                Duration.ofMinutes(1), () -> RedisFailure.describeConnecting(closed, Duration.ofSeconds(1)));

        assertThat(failure).hasMessage("closed: reset");
    }
}
