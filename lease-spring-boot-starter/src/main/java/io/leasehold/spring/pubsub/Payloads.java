package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberTemplate;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConverter;
import com.google.cloud.spring.pubsub.support.converter.SimplePubSubMessageConverter;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.internal.Causes;
import io.leasehold.spring.pubsub.internal.json.JsonReaders;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Converts messages to the type that a handler takes.
 *
 * @param type for error messages; null if the application's function reads the messages
 */
record Payloads<T>(@Nullable Class<T> type, Function<PubsubMessage, ? extends @Nullable T> converter) {
    /** All that the default converter supports. */
    private static final Set<Class<?>> SIMPLE = Set.of(String.class, byte[].class, ByteString.class, ByteBuffer.class);

    static <T> Payloads<T> of(Class<T> type, PubSubTemplate template, ListableBeanFactory beans) {
        if (type == PubsubMessage.class) {
            return new Payloads<>(type, type::cast);
        }
        // A test's mock of the template has no converter.
        PubSubMessageConverter converter = Optional.ofNullable(template.getPubSubSubscriberTemplate())
                .map(PubSubSubscriberTemplate::getMessageConverter)
                .orElseGet(SimplePubSubMessageConverter::new);
        return converter.getClass() == SimplePubSubMessageConverter.class && !SIMPLE.contains(type)
                ? json(type, beans)
                : new Payloads<>(type, message -> converter.fromPubSubMessage(message, type));
    }

    static <T> Payloads<T> readBy(Function<PubsubMessage, ? extends @Nullable T> reader) {
        return new Payloads<>(null, reader);
    }

    /** Spring Cloud GCP's own JSON converter needs another major version of Jackson on Spring Boot 3.5. */
    private static <T> Payloads<T> json(Class<T> type, ListableBeanFactory beans) {
        Function<byte[], T> reader = JsonReaders.of(type, beans);
        return new Payloads<>(type, message -> reader.apply(message.getData().toByteArray()));
    }

    /** A failure has no cause, because a parser's exception quotes the message. */
    T read(PubsubMessage message) {
        String problem;
        try {
            T payload = converter.apply(message);
            if (payload != null) {
                return payload;
            }
            problem = "the result is null";
        } catch (RuntimeException e) {
            String cause = Causes.rootType(e);
            problem = JsonReaders.mismatchIn(e)
                    .map(mismatch -> mismatch.describe(type == null ? Object.class : type) + " (" + cause + ")")
                    .orElse(cause);
        }
        throw new PubSubMessageConversionException("The message can't be converted "
                + (type == null ? "by the container's function" : "to " + type.getName()) + ": " + problem);
    }
}
