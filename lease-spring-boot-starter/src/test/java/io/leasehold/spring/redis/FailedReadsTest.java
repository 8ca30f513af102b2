package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.RedisConnectionFailureException;

@NullMarked
class FailedReadsTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private final RuntimeException refused = new RedisConnectionFailureException("refused");

    @Test
    void anOutageCountsForAsLongAsItLasts() {
        assertThat(secondsThatCount(refused, second -> second <= 20))
                .hasSize(21)
                .startsWith(15);
    }

    @Test
    void anOutageCountsBetweenItsAttempts() {
        assertThat(secondsThatCount(refused, second -> second % 10 == 0))
                .hasSize(80)
                .startsWith(20);
    }

    @Test
    void occasionalErrorsDoNotCount() {
        assertThat(secondsThatCount(refused, second -> second % 20 == 0)).isEmpty();
    }

    @Test
    void otherErrorsDoNotCount() {
        assertThat(secondsThatCount(new IllegalStateException(), second -> true))
                .isEmpty();
    }

    private static List<Integer> secondsThatCount(RuntimeException error, IntPredicate failsAt) {
        FailedReads reads = new FailedReads();
        return IntStream.range(0, 100)
                .filter(second -> {
                    if (failsAt.test(second)) {
                        reads.record(error);
                    }
                    return reads.persist(Duration.ofSeconds(second).toNanos(), TTL);
                })
                .boxed()
                .toList();
    }
}
