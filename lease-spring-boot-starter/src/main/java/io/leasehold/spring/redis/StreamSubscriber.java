package io.leasehold.spring.redis;

import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequestBuilder;

/** The listener of a subscription, and the error that has ended the subscription. Safe for use by several threads. */
final class StreamSubscriber {
    private final Object listener;
    private volatile @Nullable String failure;

    StreamSubscriber(Object listener) {
        this.listener = listener;
    }

    Object listener() {
        return listener;
    }

    @Nullable
    String failure() {
        return failure;
    }

    void failed(Throwable cause) {
        // The exception's message may quote the entry.
        failure = "a subscription has ended with " + cause.getClass().getName();
    }

    void reset() {
        failure = null;
    }

    /** Copies a request. The copy reports when an error cancels the subscription, which a subscription doesn't tell. */
    <K> StreamReadRequest<K> watch(StreamReadRequest<K> request) {
        StreamReadRequestBuilder<K> copy = StreamReadRequest.builder(request.getStreamOffset());
        if (request instanceof ConsumerStreamReadRequest<K> ofGroup) {
            copy = copy.consumer(ofGroup.getConsumer()).autoAcknowledge(ofGroup.isAutoAcknowledge());
        }
        if (request.getErrorHandler() != null) {
            copy = copy.errorHandler(request.getErrorHandler());
        }
        return copy.cancelOnError(error -> {
                    boolean cancels = request.getCancelSubscriptionOnError().test(error);
                    if (cancels) {
                        failed(error);
                    }
                    return cancels;
                })
                .build();
    }
}
