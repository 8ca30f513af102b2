package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each cause of a streak is logged once, and no message can flood the log. */
class FailureCausesTest {
    private final FailureCauses streak = new FailureCauses();

    @Test
    void idsAndNumbersAreNoNewCauseButAStatusIs() {
        assertThat(streak.isNews("Epoch 7: HTTP 503 from port 40112 (Request ID: 4Q/x+Z1=)"))
                .isTrue();
        assertThat(streak.isNews("Epoch 12: HTTP 503 from port 40113 (Request ID: ab-9/c==)"))
                .isFalse();
        assertThat(streak.isNews("Epoch 7: HTTP 507 from port 40112 (Request ID: 4Q/x+Z1=)"))
                .isTrue();
    }

    @Test
    void aCauseIsNewsAgainAfterASuccess() {
        assertThat(streak.end()).isFalse();
        assertThat(streak.isNews("refused")).isTrue();
        assertThat(streak.end()).isTrue();
        assertThat(streak.isNews("refused")).isTrue();
    }

    @Test
    void messagesThatAlwaysDifferAreThrottledAndHideNoLastingCause() {
        assertThat(IntStream.range(0, 640).filter(length -> streak.isNews("x".repeat(length))))
                .hasSizeLessThan(20);
        assertThat(IntStream.range(0, 640).filter(unused -> streak.isNews("wrong password")))
                .hasSize(1);
    }
}
