package io.leasehold.spring.integration;

import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;

/** An inbound endpoint for RabbitMQ. */
final class RabbitEndpoint extends ContainerEndpoint {
    private static final String NAME_PREFIX = "inbound.";

    private final AbstractEndpoint endpoint;

    RabbitEndpoint(AbstractEndpoint endpoint, ApplicationContext context) {
        super(endpoint, context);
        this.endpoint = endpoint;
    }

    /** The destination is an exchange. The binder shows the queues only in the endpoint's name. */
    @Override
    void bound(Origin origin) {
        String name = endpoint.getBeanName();
        if (name != null && name.startsWith(NAME_PREFIX)) {
            super.bound(new Origin(origin.binderContext(), name.substring(NAME_PREFIX.length()), null));
        }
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
