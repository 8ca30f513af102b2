package io.leasehold.spring.redis;

import io.leasehold.internal.Causes;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequestBuilder;

/** The listener of a subscription, and the error that has ended the subscription. Thread-safe. */
final class StreamSubscriber {
    private final StreamReadRequest<?> request;
    private final Object listener;
    private final @Nullable GroupReader reader;
    private final FailedReads failedReads = new FailedReads();
    private final Supplier<@Nullable RedisStreamContainer> guard;
    private final AtomicBoolean timedOut = new AtomicBoolean();
    private volatile @Nullable String failure;
    private volatile boolean endedByTimeout;

    /** @param guard returns null unless the container runs and follows a lease */
    StreamSubscriber(
            StreamReadRequest<?> request,
            Object listener,
            @Nullable GroupReader reader,
            Supplier<@Nullable RedisStreamContainer> guard) {
        this.request = request;
        this.reader = reader;
        this.listener = listener;
        this.guard = guard;
    }

    StreamReadRequest<?> request() {
        return request;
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

    boolean wasEndedByTimeout() {
        return endedByTimeout;
    }

    static boolean isTimeout(Throwable error) {
        return Causes.rootType(error).contains("Timeout");
    }

    void failed(Throwable cause) {
        if (reader != null) {
            reader.failed(cause, true);
        }
        endedByTimeout = isTimeout(cause);
        // The exception's message may quote the entry.
        failure = "a subscription has ended with " + cause.getClass().getName();
    }

    void reset() {
        failure = null;
        endedByTimeout = false;
        forgetErrors();
        if (reader != null) {
            reader.lookNext();
        }
    }

    void forgetErrors() {
        timedOut.set(false);
        failedReads.reset();
    }

    /** Each read of an idle stream times out unless the client's timeout exceeds the poll's, so a timeout proves no outage. */
    private void ignored(Throwable error) {
        if (reader != null) {
            reader.failed(error, false);
        }
        failedReads.record(error);
        RedisStreamContainer current = guard.get();
        if (current != null && isTimeout(error) && timedOut.getAndSet(true)) {
            current.warnOfTimeouts();
            if (error instanceof QueryTimeoutException && current.serversAnswer()) {
                failedReads.reset();
            } else {
                // The ping may have taken as long as a read.
                failedReads.record(error);
            }
        }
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
                    boolean cancels = request.getCancelSubscriptionOnError().test(error)
                            && (reader == null || !reader.goesOnAfterFailure());
                    if (cancels) {
                        failed(error);
                    } else {
                        ignored(error);
                    }
                    return cancels;
                })
                .build();
    }
}
