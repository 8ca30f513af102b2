package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.listener.ListenerCall;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.StaticMessageHeaderAccessor;
import org.springframework.integration.acks.AcknowledgmentCallback;
import org.springframework.integration.channel.ReactiveStreamsSubscribableChannel;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.gateway.MessagingGatewaySupport;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;

/** An inbound adapter or gateway. A subclass knows how to return a message to its broker. */
class InboundEndpoint {
    static final String INTEGRATION = "org.springframework.integration.";
    static final String PUB_SUB = "com.google.cloud.spring.pubsub.integration.inbound.";

    /** The binder that has created an endpoint, and what the endpoint reads. */
    record Origin(
            ApplicationContext binderContext,
            String destination,
            @Nullable String group) {}

    private final AbstractEndpoint endpoint;
    private final AtomicInteger messages = new AtomicInteger();

    InboundEndpoint(AbstractEndpoint endpoint) {
        this.endpoint = endpoint;
    }

    /** Chooses by class name, because the libraries are optional. */
    static InboundEndpoint of(AbstractEndpoint endpoint, EndpointGroup group, ApplicationContext context) {
        if (hasClass(endpoint, PUB_SUB + "PubSubInboundChannelAdapter")) {
            return new PubSubEndpoint(endpoint, group, context);
        }
        if (endpoint instanceof SourcePollingChannelAdapter poller) {
            Object source = sourceOf(poller);
            if (hasClass(source, PUB_SUB + "PubSubMessageSource")) {
                return new PubSubPoller(poller, source, context);
            }
            // A broker redelivers a refused message, and a reactive poller has no guard.
            if (!isFrom(source, "amqp", "kafka")
                    && !(channelOf(poller) instanceof ReactiveStreamsSubscribableChannel)) {
                return new PollerEndpoint(poller, group, context);
            }
        }
        if (isFrom(endpoint, "amqp")) {
            return new RabbitEndpoint(endpoint, context);
        }
        return isFrom(endpoint, "kafka") ? new KafkaEndpoint(endpoint, context) : new InboundEndpoint(endpoint);
    }

    static boolean isInbound(AbstractEndpoint endpoint) {
        return endpoint instanceof MessageProducerSupport
                || endpoint instanceof SourcePollingChannelAdapter
                || endpoint instanceof MessagingGatewaySupport;
    }

    /** Whether the endpoint receives requests or events that reach only this instance. */
    static boolean isLocal(AbstractEndpoint endpoint) {
        return endpoint instanceof MessagingGatewaySupport
                ? !isFrom(endpoint, "amqp", "jms", "kafka", "redis")
                : isFrom(endpoint, "event", "ip", "jmx", "syslog", "websocket");
    }

    static boolean isFrom(Object bean, String... modules) {
        return Stream.of(modules).anyMatch(module -> hasClass(bean, INTEGRATION + module + "."));
    }

    /** Whether the class is Spring Integration's own, and not the application's subclass. */
    static boolean isBuiltIn(Object bean) {
        return bean.getClass().getName().startsWith(INTEGRATION);
    }

    static Object sourceOf(SourcePollingChannelAdapter poller) {
        return ListenerCall.targetOf(poller.getMessageSource());
    }

    static boolean hasClass(Object bean, String prefix) {
        return classNames(bean).anyMatch(name -> name.startsWith(prefix));
    }

    static Stream<String> classNames(Object bean) {
        return Stream.<Class<?>>iterate(bean.getClass(), Objects::nonNull, Class::getSuperclass)
                .map(Class::getName);
    }

    /** The channel that an inbound endpoint sends to, without the guard. Null for other endpoints. */
    static @Nullable MessageChannel channelOf(AbstractEndpoint endpoint) {
        MessageChannel channel = null;
        if (endpoint instanceof MessageProducerSupport producer) {
            channel = producer.getOutputChannel();
        } else if (endpoint instanceof SourcePollingChannelAdapter poller) {
            channel = poller.getOutputChannel();
        } else if (endpoint instanceof MessagingGatewaySupport gateway) {
            channel = gateway.getRequestChannel();
        }
        return channel instanceof IntegrationChannel guard ? guard.channel() : channel;
    }

    final String name() {
        return String.valueOf(endpoint.getBeanName());
    }

    final boolean isActive() {
        return endpoint.isActive();
    }

    /** Sends a message, and counts it meanwhile. */
    boolean send(MessageChannel channel, Message<?> message, long timeout) {
        messages.incrementAndGet();
        try {
            return channel.send(message, timeout);
        } finally {
            messages.decrementAndGet();
        }
    }

    final boolean handlesMessages() {
        return messages.get() > 0;
    }

    /** Guards the output channel and the error channel, unless they are guarded already. */
    final void guard(EndpointGroup group) {
        if (endpoint instanceof MessageProducerSupport producer) {
            guardErrors(producer.getErrorChannel(), producer::setErrorChannel);
            guardOutput(producer.getOutputChannel(), producer::setOutputChannel, group);
        } else if (endpoint instanceof SourcePollingChannelAdapter poller) {
            guardOutput(poller.getOutputChannel(), poller::setOutputChannel, group);
        } else if (endpoint instanceof MessagingGatewaySupport gateway) {
            // A server's error flow answers the client, and acknowledges nothing.
            if (!isFrom(endpoint, "http", "webflux", "ws", "rsocket", "grpc", "ip")) {
                guardErrors(gateway.getErrorChannel(), gateway::setErrorChannel);
            }
            guardOutput(gateway.getRequestChannel(), gateway::setRequestChannel, group);
        }
    }

    private void guardOutput(@Nullable MessageChannel channel, Consumer<MessageChannel> setter, EndpointGroup group) {
        // A reactive channel takes a whole flow at once instead of messages.
        if (channel != null
                && !(channel instanceof IntegrationChannel)
                && !(channel instanceof ReactiveStreamsSubscribableChannel)) {
            setter.accept(new IntegrationChannel(group, this, channel));
        }
    }

    private void guardErrors(@Nullable MessageChannel channel, Consumer<MessageChannel> setter) {
        if (channel != null && !(channel instanceof ErrorGuard)) {
            setter.accept(new ErrorGuard(this, channel));
        }
    }

    /** Throws if an error message reports a refusal, because the error flow would acknowledge the refused message. */
    final void rethrowRefusal(Message<?> error) {
        RuntimeException refusal =
                error.getPayload() instanceof Throwable failure ? IntegrationChannel.refusalIn(failure) : null;
        if (refusal != null) {
            raise(refusal);
        }
    }

    /** Gives a refused message back. Throws if the endpoint would otherwise acknowledge it. */
    void giveBack(Message<?> message, RuntimeException refusal) {
        AcknowledgmentCallback callback = StaticMessageHeaderAccessor.getAcknowledgmentCallback(message);
        if (callback != null && !callback.isAcknowledged()) {
            // After an exception, a poller would reject the message, which discards it.
            callback.acknowledge(AcknowledgmentCallback.Status.REQUEUE);
        }
        raise(refusal);
    }

    /** Throws the exception that makes the source redeliver the message. */
    void raise(RuntimeException refusal) {
        throw refusal;
    }

    /** Called for each message that the endpoint sends. */
    void received(Message<?> message) {}

    /** Called for a message that arrives during or after a stop. Returns true or throws if it goes back to the source. */
    boolean tryGiveBackPrefetched(Message<?> message) {
        return false;
    }

    /** Returns a startup warning about a risk that the guard can't remove, or null. */
    @Nullable
    String warning(boolean isBinding) {
        return isBinding
                ? "Its binder gets an exception for a refused message. Check that the binder redelivers the message"
                : null;
    }

    /** Called before the first start if a binder has created the endpoint. */
    void bound(Origin origin) {}

    void beforeStart() {}

    void stop(LeaderLease lease) {
        endpoint.stop();
    }

    /** Why the endpoint no longer receives messages. Null if no failure is known. */
    @Nullable
    String failure() {
        return null;
    }

    /** Whether the running endpoint has lost its source. False if that isn't known. */
    boolean isDisconnected(Duration ttl) {
        return false;
    }

    /** Whether the stopped endpoint still has acknowledgements to send. */
    boolean isFlushing() {
        return false;
    }

    /** The total number of prefetched messages that were passed to the handler during stops. */
    long finishedPrefetched() {
        return 0;
    }

    private record ErrorGuard(InboundEndpoint source, MessageChannel channel) implements MessageChannel {
        @Override
        public boolean send(Message<?> error, long timeout) {
            source.rethrowRefusal(error);
            return channel.send(error, timeout);
        }

        @Override
        public String toString() {
            return channel.toString();
        }
    }
}
