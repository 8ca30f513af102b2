package io.leasehold.spring.pubsub.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.google.api.core.ApiService.State;
import com.google.api.gax.grpc.GrpcStatusCode;
import com.google.api.gax.rpc.ApiException;
import com.google.cloud.pubsub.v1.Subscriber;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@NullMarked
class SubscribersTest {
    private static @Nullable String failureAfter(Throwable cause) {
        Subscriber subscriber = mock();
        when(subscriber.state()).thenReturn(State.FAILED);
        when(subscriber.getSubscriptionNameString()).thenReturn("orders");
        when(subscriber.failureCause()).thenReturn(cause);
        Subscribers subscribers = new Subscribers("orders", List.of(), mock(), () -> {});
        subscribers.started(subscriber);
        return subscribers.failure();
    }

    @Test
    void theFailureThatEndpointsShowOmitsTheMessage() {
        Exception secret = new IllegalStateException("password=secret");

        assertThat(failureAfter(secret)).endsWith("has ended: java.lang.IllegalStateException");
        assertThat(failureAfter(new ApiException(secret, GrpcStatusCode.of(Status.Code.NOT_FOUND), false)))
                .endsWith("has ended: NOT_FOUND");
    }
}
