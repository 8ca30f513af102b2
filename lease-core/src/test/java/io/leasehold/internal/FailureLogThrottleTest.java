package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each cause of a streak is logged once, and no message can flood the log. */
class FailureLogThrottleTest {
    private final FailureLogThrottle streak = new FailureLogThrottle();

    @Test
    void idsAndNumbersAreNoNewCauseButAStatusIs() {
        assertThat(streak.shouldLog("Epoch 7: HTTP 503 from port 40112 (Request ID: 4Q/x+Z1=)"))
                .isTrue();
        assertThat(streak.shouldLog("Epoch 12: HTTP 503 from port 40113 (Request ID: ab-9/c==)"))
                .isFalse();
        assertThat(streak.shouldLog("Epoch 7: HTTP 507 from port 40112 (Request ID: 4Q/x+Z1=)"))
                .isTrue();
    }

    @Test
    void aCauseIsNewsAgainAfterASuccess() {
        assertThat(streak.end()).isFalse();
        assertThat(streak.shouldLog("refused")).isTrue();
        assertThat(streak.end()).isTrue();
        assertThat(streak.shouldLog("refused")).isTrue();
    }

    @Test
    void messagesThatAlwaysDifferAreThrottledAndHideNoLastingCause() {
        assertThat(IntStream.range(0, 640).filter(length -> streak.shouldLog("x".repeat(length))))
                .hasSizeLessThan(20);
        assertThat(IntStream.range(0, 640).filter(unused -> streak.shouldLog("wrong password")))
                .hasSize(1);
    }
}
