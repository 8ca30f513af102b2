package io.leasehold.spring.integration;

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

    /** An endpoint doesn't expose its container, so the starter can neither read nor set the timeout. */
    @Override
    String warning(boolean isBinding) {
        return "At a hand-over, a message is delivered again if it doesn't finish within the container's shutdownTimeout (5 s by default). If your messages take longer, raise the timeout"
                + (isBinding
                        ? " with a ListenerContainerCustomizer"
                        : ". A retry recoverer must rethrow failures caused by ImmediateRequeueAmqpException, or a refused message is lost");
    }
}
