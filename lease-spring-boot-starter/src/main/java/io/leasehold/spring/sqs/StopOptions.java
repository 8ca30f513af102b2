package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.ContainerOptions;
import io.awspring.cloud.sqs.listener.ContainerOptionsBuilder;
import io.awspring.cloud.sqs.listener.SqsContainerOptions;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Replaces the default options that slow down a stop or repeat messages. If the application has set such an option
 * itself, this class only warns.
 */
final class StopOptions {
    private static final Logger LOG = LoggerFactory.getLogger(StopOptions.class);
    private static final SqsContainerOptions DEFAULTS =
            SqsContainerOptions.builder().build();

    /**
     * The shortest long poll. A stop has to wait for the open poll. SQS would still deliver messages to an abandoned
     * poll, hide them, and count the attempt.
     */
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    /** False with Spring Cloud AWS 3, where only a longer timeout lets the running messages finish. */
    private static final boolean HAS_HANDLER_FACTORY =
            ClassUtils.hasMethod(ContainerOptions.class, "getBackPressureHandlerFactory");

    private StopOptions() {}

    /** @param awaitMessages waits for the running messages, and returns whether there were any */
    static void apply(
            String listener,
            ContainerOptions<?, ?> options,
            ContainerOptionsBuilder<?, ?> builder,
            Duration stepDownTimeout,
            BooleanSupplier awaitMessages) {
        acknowledgeAtOnce(listener, options, builder);
        shortenPolls(listener, options, builder);
        if (options.getListenerShutdownTimeout().equals(DEFAULTS.getListenerShutdownTimeout())) {
            if (HAS_HANDLER_FACTORY) {
                FullDrain.apply(options, builder, awaitMessages);
            } else if (stepDownTimeout.compareTo(options.getListenerShutdownTimeout()) > 0) {
                builder.listenerShutdownTimeout(stepDownTimeout);
            }
        }
    }

    /** A container that stops doesn't send an incomplete batch. It waits for its timeout, and then drops the batch. */
    private static void acknowledgeAtOnce(
            String listener, ContainerOptions<?, ?> options, ContainerOptionsBuilder<?, ?> builder) {
        Duration interval = options.getAcknowledgementInterval();
        Integer threshold = options.getAcknowledgementThreshold();
        if ((interval == null || interval.isZero()) && (threshold == null || threshold == 0)) {
            builder.acknowledgementInterval(Duration.ZERO).acknowledgementThreshold(0);
        } else {
            LOG.warn(
                    "Listener {} follows the lease, and has acknowledgementInterval={} and acknowledgementThreshold={}. A"
                            + " container that stops can drop its last batch of acknowledgements after a long wait, and those"
                            + " messages are handled twice. Remove both options",
                    listener,
                    interval,
                    threshold);
        }
    }

    private static void shortenPolls(
            String listener, ContainerOptions<?, ?> options, ContainerOptionsBuilder<?, ?> builder) {
        Duration timeout = options.getPollTimeout();
        if (timeout.equals(DEFAULTS.getPollTimeout())) {
            builder.pollTimeout(POLL_TIMEOUT);
        } else if (timeout.compareTo(POLL_TIMEOUT) > 0) {
            LOG.warn(
                    "Listener {} follows the lease, and has pollTimeout={}. A hand-over waits for the open poll. For a"
                            + " faster one, remove that option",
                    listener,
                    timeout);
        }
    }
}
