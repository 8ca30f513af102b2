package io.leasehold.spring.pubsub.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.env.MockEnvironment;

/** {@code .ci/test-boot-versions} also runs this class, so it uses no other test code. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class SubscriberStreamsTest {
    private static final String WARNING = "Listener orders can't close several streams at once";

    @Test
    void theClientHasTheListOfStreams(CapturedOutput output) {
        SubscriberStreams.OF_CLIENT.warnIfUnavailable("orders", with("subscriber.parallel-pull-count", 2));

        assertThat(output).as("Adapt SubscriberStreams").doesNotContain(WARNING);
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
    void withoutTheListOnlySeveralStreamsCauseAWarning(
            String field, String property, int value, boolean warns, CapturedOutput output) {
        new SubscriberStreams(field).warnIfUnavailable("orders", with(property, value));

        assertThat(output.getAll().contains(WARNING)).isEqualTo(warns);
    }

    private static MockEnvironment with(String property, int value) {
        return new MockEnvironment().withProperty("spring.cloud.gcp.pubsub." + property, Integer.toString(value));
    }
}
