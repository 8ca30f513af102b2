package io.leasehold.s3;

import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.versioned.VersionedValue;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Sends requests for the keys below the prefix. Each call ends within the timeout, and the SDK repeats none.
 * Thread-safe.
 */
final class S3Requests {
    /** Every commit uploads the whole state within one timeout. */
    static final int SIZE_LIMIT = 4 * 1024 * 1024;

    private static final long FIRST_PAUSE_MS = 20;
    private static final long LONGEST_PAUSE_MS = 320;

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
    private final TimeLimit limit;
    private final AwsRequestOverrideConfiguration readOverrides;
    private final AwsRequestOverrideConfiguration writeOverrides;

    /** Object Lock demands a checksum. Directory buckets refuse Content-MD5, so it is sent only on demand. */
    private volatile boolean sendsMd5;

    S3Requests(S3Client client, S3Stores.Options options, TimeLimit limit) {
        this.client = client;
        this.bucket = options.bucket();
        this.prefix = options.prefix();
        this.timeout = options.timeout();
        this.limit = limit;
        // Reads get extra time for a slow look-up of credentials. Writes don't, so that they aren't sent late.
        this.readOverrides = overrides(timeout.plus(TimeLimit.GRACE), timeout);
        this.writeOverrides = overrides(timeout, timeout);
    }

    /** The call timeout includes the look-up of credentials. The attempt timeout starts after it. */
    private static AwsRequestOverrideConfiguration overrides(Duration callTimeout, Duration attemptTimeout) {
        return AwsRequestOverrideConfiguration.builder()
                .apiCallTimeout(callTimeout)
                .apiCallAttemptTimeout(attemptTimeout)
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
                .overrideConfiguration(readOverrides)
                .build();
        Download download;
        try {
            download = limit.run(() -> client.getObject(request, S3Requests::download));
        } catch (S3Exception e) {
            if (S3Errors.isMissingKey(e)) {
                return null;
            }
            throw S3Errors.explain(e, "GetObject", bucket, location(key));
        }
        if (download.bytes == null) {
            throw new IOException("the object has more than " + SIZE_LIMIT
                    + " bytes, so Leasehold didn't write it. Restore it, or, for a new lease, use another prefix");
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

    /**
     * Writes if the object has the ETag, or if it is missing and the ETag is null. Returns the new ETag, or null if the
     * condition was false.
     *
     * <p>While another write of the object is running, the server doesn't evaluate the condition. The same request is
     * then sent again, until the timeout. That is safe even if the other write is an earlier one of this instance: once
     * it is stored, the condition is false.
     */
    @Nullable
    String put(String key, byte[] bytes, @Nullable String etag) throws IOException, InterruptedException {
        PutObjectRequest request = PutObjectRequest.builder()
                .bucket(bucket)
                .key(prefix + key)
                .ifMatch(etag)
                .ifNoneMatch(etag == null ? "*" : null)
                .overrideConfiguration(writeOverrides)
                .build();
        try {
            return requireEtag(write(request, bytes).eTag());
        } catch (S3Exception e) {
            if (S3Errors.isFalseCondition(e)) {
                return null;
            }
            throw S3Errors.explainWrite(e, bucket, location(key));
        }
    }

    /** All attempts share one timeout, and none begins after it. */
    private PutObjectResponse write(PutObjectRequest request, byte[] bytes) throws IOException, InterruptedException {
        CountDownLatch givenUp = new CountDownLatch(1);
        AtomicReference<@Nullable S3Exception> busy = new AtomicReference<>();
        try {
            return limit.run(() -> repeat(() -> send(request, bytes, givenUp), busy::set, givenUp));
        } catch (TimeLimit.Exceeded e) {
            S3Exception last = busy.get();
            throw last == null ? e : S3Errors.stillBusy(last, timeout);
        } finally {
            givenUp.countDown();
        }
    }

    private PutObjectResponse send(PutObjectRequest request, byte[] bytes, CountDownLatch givenUp)
            throws NoSuchAlgorithmException {
        if (!sendsMd5) {
            try {
                return client.putObject(request, RequestBody.fromBytes(bytes));
            } catch (S3Exception e) {
                if (!S3Errors.demandsMd5(e)) {
                    throw e;
                }
                sendsMd5 = true;
                if (givenUp.getCount() == 0) {
                    throw e;
                }
            }
        }
        String md5 = Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("MD5").digest(bytes));
        return client.putObject(request.toBuilder().contentMD5(md5).build(), RequestBody.fromBytes(bytes));
    }

    private static <T> T repeat(Callable<T> write, Consumer<S3Exception> onBusy, CountDownLatch givenUp)
            throws Exception {
        for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
            try {
                return write.call();
            } catch (S3Exception e) {
                if (!S3Errors.isBusy(e)) {
                    throw e;
                }
                onBusy.accept(e);
                // The jitter keeps two writers from colliding repeatedly.
                if (givenUp.await(ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs), TimeUnit.MILLISECONDS)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Returns the keys in any order. A directory bucket refuses a prefix that doesn't end in a slash, so the whole
     * directory is listed there. Elsewhere, a policy may allow only the longer prefix.
     */
    List<String> list(String start) throws IOException, InterruptedException {
        try {
            return list(start, start);
        } catch (S3Exception e) {
            if (e.statusCode() != HttpURLConnection.HTTP_BAD_REQUEST) {
                throw e;
            }
            return list(start, start.substring(0, start.lastIndexOf('/') + 1));
        }
    }

    private List<String> list(String start, String listed) throws IOException, InterruptedException {
        List<String> keys = new ArrayList<>();
        String token = null;
        while (true) {
            ListObjectsV2Response page = page(listed, token);
            page.contents().stream()
                    .filter(object -> object.key().startsWith(prefix + start))
                    .forEach(object -> keys.add(object.key().substring(prefix.length())));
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
                .overrideConfiguration(readOverrides)
                .build();
        try {
            return limit.run(() -> client.listObjectsV2(request));
        } catch (S3Exception e) {
            throw S3Errors.explain(e, "ListObjectsV2", bucket, location(start));
        }
    }

    private static String requireEtag(@Nullable String etag) {
        if (etag == null || etag.isBlank()) {
            throw new LeaseConfigurationException(
                    "The server's reply has no ETag, which conditional writes need.",
                    "Check that no proxy removes the header, or use another server.");
        }
        return etag;
    }
}
