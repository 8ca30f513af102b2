package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** A look-up of credentials outlasts the timeout, and ends on an interrupt as the SDK's process provider does. */
@NullMarked
@Tag("slow")
class SlowCredentialsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(50);

    private final CountDownLatch available = new CountDownLatch(1);
    private final AtomicInteger finishedLookUps = new AtomicInteger();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

    @AutoClose
    private final FakeS3 server = new FakeS3();

    @AutoClose
    private final S3Client client = server.clientBuilder()
            .credentialsProvider(this::lookUp)
            .overrideConfiguration(settings -> settings.addExecutionInterceptor(new FailureRecorder())
                    // The application's own limit must not apply.
                    .apiCallTimeout(Duration.ofMillis(1)))
            .build();

    private final S3Requests requests =
            new S3Requests(client, new S3Stores.Options(FakeS3.BUCKET, "", TIMEOUT), new TimeLimit(TIMEOUT));

    @Test
    void theLookUpOfAReadFinishesAfterTheTimeout() {
        assertLookUpFinishes(() -> requests.get("leases/orders"));
    }

    @Test
    void theLookUpOfAListingFinishesAfterTheTimeout() {
        assertLookUpFinishes(() -> requests.list("leases/"));
    }

    @Test
    void aWriteIsCancelledAtItsTimeout() {
        assertThat(timeOutAWrite()).hasMessageContaining(": 50 millis");
        assertThat(server.takeRequests()).isEmpty();
    }

    private void assertLookUpFinishes(ThrowingCallable request) {
        assertThatThrownBy(request).isInstanceOf(TimeLimit.Exceeded.class);
        // A later event: the SDK's timer has fired for a request that began afterwards.
        timeOutAWrite();
        available.countDown();
        await().untilAsserted(() -> assertThat(finishedLookUps).hasValue(1));
    }

    /** Returns the exception with which the SDK has ended the write. */
    private Throwable timeOutAWrite() {
        assertThatThrownBy(() -> requests.put("leases/orders", new byte[1], null))
                .isInstanceOf(TimeLimit.Exceeded.class);
        await().until(() -> !failures.isEmpty());
        return failures.remove();
    }

    private AwsCredentials lookUp() {
        try {
            available.await();
            finishedLookUps.incrementAndGet();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return AwsBasicCredentials.create("dummy", "dummy");
    }

    private final class FailureRecorder implements ExecutionInterceptor {
        @Override
        public void onExecutionFailure(Context.FailedExecution context, ExecutionAttributes attributes) {
            if (context.request() instanceof PutObjectRequest) {
                failures.add(context.exception());
            }
        }
    }
}
