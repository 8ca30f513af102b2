package io.leasehold.spring.pubsub.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.env.MockEnvironment;

/** {@code .ci/test-boot-versions} also runs this class, so it uses no other test code. */
@NullMarked
class SubscriberStreamsTest {
    @Test
    void theClientHasTheListOfStreams() {
        assertThatNoException()
                .as("Adapt SubscriberStreams")
                .isThrownBy(() -> SubscriberStreams.OF_CLIENT.requireIfSeveral(
                        "orders", with("subscriber.parallel-pull-count", 2)));
    }

    /** The client's list {@code backgroundResources} has other elements. */
    @ParameterizedTest
    @CsvSource({
        "renamed, subscriber.parallel-pull-count, 2, true",
        "renamed, subscription.orders.parallel-pull-count, 2, true",
        "backgroundResources, subscriber.parallel-pull-count, 2, true",
        "renamed, subscriber.parallel-pull-count, 1, false",
        "renamed, subscription.orders.executor-threads, 2, false"
    })
    void withoutTheListOnlySeveralStreamsAreRefused(String field, String property, int value, boolean refused) {
        Throwable refusal =
                catchThrowable(() -> new SubscriberStreams(field).requireIfSeveral("orders", with(property, value)));

        if (refused) {
            assertThat(refusal)
                    .hasMessageContainingAll("'orders'", "Spring Cloud GCP 7.4 to 8.0", "parallel-pull-count");
        } else {
            assertThat(refusal).isNull();
        }
    }

    private static MockEnvironment with(String property, int value) {
        return new MockEnvironment().withProperty("spring.cloud.gcp.pubsub." + property, Integer.toString(value));
    }
}
