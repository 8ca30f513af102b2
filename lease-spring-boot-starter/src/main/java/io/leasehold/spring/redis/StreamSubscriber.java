package io.leasehold.spring.redis;

import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequestBuilder;

/** The listener of a subscription, and the error that has ended the subscription. Thread-safe. */
final class StreamSubscriber {
    private final Object listener;
    private final FailedReads failedReads = new FailedReads();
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

    FailedReads failedReads() {
        return failedReads;
    }

    void failed(Throwable cause) {
        // The exception's message may quote the entry.
        failure = "a subscription has ended with " + cause.getClass().getName();
    }

    void reset() {
        failure = null;
        failedReads.reset();
    }

    /**
     * Returns a copy of the request that records the error that cancels it. A subscription doesn't expose that error.
     */
    <K> StreamReadRequest<K> recordingFailures(StreamReadRequest<K> request) {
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
                    } else {
                        failedReads.record(error);
                    }
                    return cancels;
                })
                .build();
    }
}
