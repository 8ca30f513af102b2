package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the S3 store.
 *
 * @param bucket Name of the bucket, which must exist. Required if the lease or its state is kept in S3.
 * @param prefix Prefix of all keys in the bucket.
 * @param region Region of the bucket. Defaults to the region that the AWS SDK finds. Can't be set if the application
 *     has an S3Client bean.
 * @param endpoint URL of an S3-compatible server. Defaults to AWS. Can't be set if the application has an S3Client
 *     bean.
 * @param pathStyle Whether the bucket is part of the path instead of the host name. Can't be set if the application has
 *     an S3Client bean.
 */
@ConfigurationProperties("lease.s3")
record LeaseS3Properties(
        @Nullable String bucket,
        @DefaultValue("leasehold/") String prefix,
        @Nullable String region,
        @Nullable String endpoint,
        @DefaultValue("false") boolean pathStyle) {}
