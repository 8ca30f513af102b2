package io.leasehold.spring.integration;

import org.jspecify.annotations.Nullable;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.integration.endpoint.AbstractEndpoint;

/** An inbound endpoint for RabbitMQ. */
final class RabbitEndpoint extends InboundEndpoint {

    RabbitEndpoint(AbstractEndpoint endpoint) {
        super(endpoint);
    }

    /** Requeues the message even if the container discards or dead-letters failures, as a binder's container does. */
    @Override
    void raise(RuntimeException refusal) {
        throw new ImmediateRequeueAmqpException(refusal);
    }

    @Override
    @Nullable
    String warning(boolean isBinding) {
        return isBinding
                ? null
                : "If it has a retry recoverer, that has to rethrow failures caused by ImmediateRequeueAmqpException, or a refused message is lost";
    }
}
