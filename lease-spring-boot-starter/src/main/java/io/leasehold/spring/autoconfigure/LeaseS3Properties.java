package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * Where in S3 leases and their states are.
 *
 * @param bucket Name of the bucket, which must exist. Required if the lease or its state is kept in S3.
 */
@ConfigurationProperties("lease.s3")
record LeaseS3Properties(@Nullable String bucket) {}
