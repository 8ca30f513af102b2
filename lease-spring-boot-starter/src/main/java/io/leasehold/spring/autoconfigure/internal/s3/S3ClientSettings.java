package io.leasehold.spring.autoconfigure.internal.s3;

import io.leasehold.store.LeaseConfigurationException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The settings of {@link OwnS3Client}. An empty value counts as unset. */
public final class S3ClientSettings {
    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9-]{1,63}");

    private final @Nullable String region;
    private final @Nullable String endpoint;
    private final boolean pathStyle;

    /** Takes the values of {@code lease.s3.region}, {@code lease.s3.endpoint} and {@code lease.s3.path-style}. */
    public S3ClientSettings(@Nullable String region, @Nullable String endpoint, boolean pathStyle) {
        this.region = StringUtils.hasText(region) ? region : null;
        this.endpoint = StringUtils.hasText(endpoint) ? endpoint : null;
        this.pathStyle = pathStyle;
    }

    /**
     * Rejects these settings if the application has a client bean. If they were ignored, instances with and without
     * that bean could use different servers.
     */
    void requireUnset() {
        List<String> set = new ArrayList<>();
        if (region != null) {
            set.add("lease.s3.region");
        }
        if (endpoint != null) {
            set.add("lease.s3.endpoint");
        }
        if (pathStyle) {
            set.add("lease.s3.path-style");
        }
        if (!set.isEmpty()) {
            throw new LeaseConfigurationException(
                    "The lease uses the application's S3Client bean, so " + String.join(" and ", set)
                            + " would have no effect.",
                    "Configure that bean instead, and keep only lease.s3.bucket and lease.s3.prefix.");
        }
    }

    /** Creates a client with the SDK's default credentials chain. The caller closes it. */
    S3Client newClient() {
        S3ClientBuilder builder = S3Client.builder().forcePathStyle(pathStyle);
        if (region != null) {
            builder.region(parseRegion(region));
        }
        if (endpoint != null) {
            // Many S3-compatible servers reject the checksums that the SDK sends by default.
            builder.endpointOverride(parseEndpoint(endpoint))
                    .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED);
        }
        try {
            return builder.build();
        } catch (SdkClientException e) {
            throw new LeaseConfigurationException(
                    "Can't create an S3 client: " + e.getMessage(),
                    (region == null ? "Set lease.s3.region if the region is missing. " : "")
                            + "Add an HTTP client of the SDK if that is missing. Or define an S3Client bean.",
                    e);
        }
    }

    private static Region parseRegion(String region) {
        if (!REGION.matcher(region).matches()) {
            throw new LeaseConfigurationException(
                    "lease.s3.region is '" + region + "': it must have only letters, digits and '-'.",
                    "Set it to the bucket's region, such as eu-central-1.");
        }
        return Region.of(region);
    }

    private static URI parseEndpoint(String endpoint) {
        // Neither the value nor the parser's exception is shown if the value may contain a secret.
        if (endpoint.chars().anyMatch(c -> c == '@' || c == '?' || c == '#')) {
            throw new LeaseConfigurationException(
                    "lease.s3.endpoint contains '@', '?' or '#': it must have no credentials, query or fragment.",
                    "Remove them. Pass credentials as the AWS SDK expects them, for example in AWS_ACCESS_KEY_ID and"
                            + " AWS_SECRET_ACCESS_KEY.");
        }
        try {
            URI uri = new URI(endpoint);
            if (uri.getHost() != null && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))) {
                return uri;
            }
            throw invalidEndpoint(endpoint, null);
        } catch (URISyntaxException e) {
            throw invalidEndpoint(endpoint, e);
        }
    }

    private static LeaseConfigurationException invalidEndpoint(String endpoint, @Nullable Throwable cause) {
        return new LeaseConfigurationException(
                "lease.s3.endpoint is '" + endpoint + "': it must be an http or https URL with a valid host name.",
                "Set it to a URL such as https://s3.example.com:8333, or remove it to use AWS. A lease in use must keep its server.",
                cause);
    }
}
