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
        return "A hand-over repeats a message that outlasts its container's shutdownTimeout, by default 5 s. Set that above your longest message"
                + (isBinding
                        ? ", in a ListenerContainerCustomizer"
                        : ". If it has a retry recoverer, that has to rethrow failures caused by ImmediateRequeueAmqpException, or a refused message is lost");
    }
}
