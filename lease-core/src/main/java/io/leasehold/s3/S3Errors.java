package io.leasehold.s3;

import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Interprets the server's error replies. */
final class S3Errors {
    private static final String PERMISSIONS =
            "Allow s3:GetObject and s3:PutObject for the objects below the prefix, and"
                    + " s3:ListBucket for the bucket. With SSE-KMS, also allow kms:GenerateDataKey and kms:Decrypt."
                    + " For a directory bucket, allow s3express:CreateSession instead.";

    /** The statuses with which a server or a proxy rejects the request itself. */
    private static final Set<Integer> REJECTIONS = Set.of(400, 403, 405, 411, 501);

    /** The codes that have such a status, although the same request can succeed later. */
    private static final Pattern TEMPORARY = Pattern.compile(
            "Timeout|Throttl|SlowDown|LimitExceeded|Quota|Skewed|RequestExpired|IncompleteBody|BadDigest");

    private S3Errors() {}

    /** The status isn't enough: a missing bucket and a proxy's wrong route are 404 too. */
    static boolean isMissingKey(S3Exception e) {
        return e.statusCode() == 404 && code(e).equals("NoSuchKey");
    }

    /** Whether a conditional write was refused because of its condition. */
    static boolean isFalseCondition(S3Exception e) {
        return e.statusCode() == 412 || isMissingKey(e);
    }

    /** Whether a write collided with another operation on its object. Servers have several codes for that. */
    static boolean isBusy(S3Exception e) {
        return e.statusCode() == 409;
    }

    /** Whether a write was refused for lack of a checksum. AWS has no error code for that, only a message. */
    static boolean demandsMd5(S3Exception e) {
        return e.statusCode() == 400 && describe(e).toUpperCase(Locale.ROOT).contains("MD5");
    }

    /** Like {@link #explain}, but any lasting refusal is a misconfiguration, because no instance could ever lead. */
    static RuntimeException explainWrite(S3Exception e, String bucket, String location) {
        RuntimeException explained = explain(e, "PutObject", bucket, location);
        if (explained instanceof LeaseConfigurationException
                || !REJECTIONS.contains(e.statusCode())
                || TEMPORARY.matcher(code(e)).find()) {
            return explained;
        }
        return new LeaseConfigurationException(
                "The bucket refuses writes: PutObject for " + location + " failed with " + describe(e) + ".",
                "Change the setting of the bucket, its encryption key or the proxy that causes this. Only a new lease"
                        + " may use another bucket (lease.s3.bucket). If the server rejects the SDK's checksums, set"
                        + " AWS_REQUEST_CHECKSUM_CALCULATION=when_required.",
                e);
    }

    static IOException stillBusy(S3Exception e, Duration timeout) {
        return new IOException(
                "the object stayed busy for " + timeout.toMillis() + " ms; the server answered " + describe(e), e);
    }

    /** Returns a {@link LeaseConfigurationException} for a misconfiguration, and otherwise the error itself. */
    static RuntimeException explain(S3Exception e, String operation, String bucket, String location) {
        String refused = operation + " for " + location + " failed with " + describe(e) + ".";
        return switch (code(e)) {
            case "NoSuchBucket" ->
                new LeaseConfigurationException(
                        "The bucket '" + bucket + "' doesn't exist.",
                        "Correct its name (lease.s3.bucket), or create it for a new lease. Leasehold creates no buckets.",
                        e);
            case "AccessDenied", "AllAccessDisabled" ->
                new LeaseConfigurationException("A permission is missing: " + refused, PERMISSIONS, e);
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidSecurity", "Unauthorized" ->
                new LeaseConfigurationException(
                        "The server rejects the credentials: " + refused,
                        "Correct the access key and the secret key of the S3 client.",
                        e);
            case "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired" ->
                new LeaseConfigurationException(
                        "The server rejects the credentials: " + refused,
                        "Renew the session token of the S3 client, or use a role, whose credentials the SDK refreshes.",
                        e);
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                new LeaseConfigurationException(
                        "The client's region isn't that of the bucket: " + refused,
                        "Set the region of the S3 client (lease.s3.region) to " + region(e) + ".",
                        e);
            case "NotImplemented" ->
                new LeaseConfigurationException(
                        "The server lacks a feature: " + refused,
                        "Use a server that supports If-Match and If-None-Match on PutObject, and ListObjectsV2. If it"
                                + " only lacks the SDK's checksums, set AWS_REQUEST_CHECKSUM_CALCULATION=when_required.",
                        e);
            default -> e;
        };
    }

    private static String code(S3Exception e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null ? "" : Objects.requireNonNullElse(details.errorCode(), "");
    }

    private static String describe(S3Exception e) {
        AwsErrorDetails details = e.awsErrorDetails();
        String message = details == null ? null : details.errorMessage();
        return e.statusCode() + " " + code(e) + (message == null ? "" : " (" + message + ")");
    }

    private static String region(S3Exception e) {
        return e.awsErrorDetails()
                .sdkHttpResponse()
                .firstMatchingHeader("x-amz-bucket-region")
                .orElse("the bucket's region");
    }
}
