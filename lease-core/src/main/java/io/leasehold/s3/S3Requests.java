package io.leasehold.s3;

import io.leasehold.internal.BoundedCall;
import io.leasehold.versioned.VersionedValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Sends requests for the keys below the prefix. Each request is sent once, and ends within the timeout. Thread-safe. */
final class S3Requests {
    /** Every commit uploads the whole state within one timeout. */
    static final int SIZE_LIMIT = 4 * 1024 * 1024;

    private static final long GRACE_S = 30;

    /** The bytes are null if the object is over the limit. */
    private static final class Download {
        final GetObjectResponse response;
        final byte @Nullable [] bytes;

        Download(GetObjectResponse response, byte @Nullable [] bytes) {
            this.response = response;
            this.bytes = bytes;
        }
    }

    private final S3Client client;
    private final String bucket;
    private final String prefix;
    private final Duration timeout;
    private final AwsRequestOverrideConfiguration overrides;

    S3Requests(S3Client client, S3Stores.Options options) {
        this.client = client;
        this.bucket = options.bucket();
        this.prefix = options.prefix();
        this.timeout = options.timeout();
        this.overrides = AwsRequestOverrideConfiguration.builder()
                .apiCallTimeout(timeout)
                .apiCallAttemptTimeout(timeout)
                // A retry after a lost reply would conflict with its own first attempt.
                .addPlugin(settings -> settings.overrideConfiguration(settings.overrideConfiguration().toBuilder()
                        .retryStrategy(AwsRetryStrategy.doNotRetry())
                        .build()))
                .build();
    }

    String location(String key) {
        return "s3://" + bucket + "/" + prefix + key;
    }

    /** Returns null only if the server says that the bucket has no such key. */
    @Nullable
    VersionedValue get(String key) throws IOException, InterruptedException {
        GetObjectRequest request = GetObjectRequest.builder()
                .bucket(bucket)
                .key(prefix + key)
                .overrideConfiguration(overrides)
                .build();
        Download download;
        try {
            download = send(() -> client.getObject(request, S3Requests::download));
        } catch (S3Exception e) {
            if (S3Errors.isMissingKey(e)) {
                return null;
            }
            throw S3Errors.explain(e, "GetObject", bucket, location(key));
        }
        if (download.bytes == null) {
            throw new IOException("the object has more than " + SIZE_LIMIT
                    + " bytes, so Leasehold didn't write it. Restore it, or use another prefix");
        }
        return new VersionedValue(download.bytes, requireEtag(download.response.eTag()));
    }

    private static Download download(GetObjectResponse response, AbortableInputStream body) throws IOException {
        Long length = response.contentLength();
        byte[] bytes = length != null && length > SIZE_LIMIT ? null : body.readNBytes(SIZE_LIMIT + 1);
        if (bytes == null || bytes.length > SIZE_LIMIT) {
            // Closing the stream would read the rest.
            body.abort();
            return new Download(response, null);
        }
        return new Download(response, bytes);
    }

    /** Writes if the object has the ETag, or if it is missing and the ETag is null. Returns the new ETag, or null after a conflict. */
    @Nullable
    String put(String key, byte[] bytes, @Nullable String etag) throws IOException, InterruptedException {
        PutObjectRequest request = PutObjectRequest.builder()
                .bucket(bucket)
                .key(prefix + key)
                .ifMatch(etag)
                .ifNoneMatch(etag == null ? "*" : null)
                .overrideConfiguration(overrides)
                .build();
        try {
            return requireEtag(send(() -> client.putObject(request, RequestBody.fromBytes(bytes)))
                    .eTag());
        } catch (S3Exception e) {
            if (S3Errors.isConflict(e)) {
                return null;
            }
            throw S3Errors.explain(e, "PutObject", bucket, location(key));
        }
    }

    List<String> list(String start) throws IOException, InterruptedException {
        List<String> keys = new ArrayList<>();
        String token = null;
        while (true) {
            ListObjectsV2Response page = page(start, token);
            page.contents().forEach(object -> keys.add(object.key().substring(prefix.length())));
            if (!Boolean.TRUE.equals(page.isTruncated())) {
                return keys;
            }
            String next = page.nextContinuationToken();
            if (next == null || next.equals(token)) {
                throw new IOException("the server truncated the listing without a new continuation token");
            }
            token = next;
        }
    }

    private ListObjectsV2Response page(String start, @Nullable String token) throws IOException, InterruptedException {
        ListObjectsV2Request request = ListObjectsV2Request.builder()
                .bucket(bucket)
                .prefix(prefix + start)
                .continuationToken(token)
                .overrideConfiguration(overrides)
                .build();
        try {
            return send(() -> client.listObjectsV2(request));
        } catch (S3Exception e) {
            throw S3Errors.explain(e, "ListObjectsV2", bucket, location(start));
        }
    }

    private static String requireEtag(@Nullable String etag) throws IOException {
        if (etag == null || etag.isBlank()) {
            throw new IOException("the server's reply has no ETag, which conditional writes need");
        }
        return etag;
    }

    /** The SDK's timeout closes the connection, but doesn't end a look-up of credentials or of a host name. */
    private <T> T send(Callable<T> request) throws IOException, InterruptedException {
        try {
            return BoundedCall.run(request, timeout, S3Requests::abandon);
        } catch (TimeoutException e) {
            throw timedOut(e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof ApiCallTimeoutException || cause instanceof ApiCallAttemptTimeoutException) {
                throw timedOut(cause);
            }
            if (cause instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IOException(String.valueOf(cause), cause);
        }
    }

    private IOException timedOut(Throwable cause) {
        return new IOException(
                "no answer within " + timeout.toMillis() + " ms, from the server or from the source of the credentials",
                cause);
    }

    /** A slow look-up of credentials has to finish once, or no request would ever have them. So the interrupt comes late. */
    private static void abandon(Future<?> request) {
        try {
            request.get(GRACE_S, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            request.cancel(true);
        } catch (InterruptedException e) {
            request.cancel(true);
            Thread.currentThread().interrupt();
        }
    }
}
