package io.leasehold.spring.integration;

import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;

/** An inbound endpoint for Kafka. */
final class KafkaEndpoint extends ContainerEndpoint {
    private volatile boolean ended;

    KafkaEndpoint(AbstractEndpoint endpoint, ApplicationContext context) {
        super(endpoint, context);
    }

    @Override
    void raise(RuntimeException refusal) {
        ended = true;
        throw new RefusedRecord(refusal);
    }

    @Override
    void beforeStart() {
        ended = false;
    }

    @Override
    @Nullable
    String failure() {
        return ended ? "a refused record has ended the Kafka consumer" : null;
    }

    @Override
    String warning(boolean isBinding) {
        return "Unless its container has stopImmediate set, a hand-over waits for all polled records, and may repeat them"
                + (isBinding
                        ? ""
                        : ". A retry recoverer must rethrow failures caused by an Error, or a refused message is lost");
    }

    /** Ends the consumer without a commit. After an exception, the container's error handler would skip the record. */
    private static final class RefusedRecord extends Error {
        private static final long serialVersionUID = 1L;

        RefusedRecord(RuntimeException refusal) {
            super(refusal.getMessage(), refusal);
        }
    }
}
