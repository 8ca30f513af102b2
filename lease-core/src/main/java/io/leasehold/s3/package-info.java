/**
 * Leases and their states in an S3 bucket, through the AWS SDK for Java 2. Start with {@link io.leasehold.s3.S3Stores}.
 */
@NullMarked
package io.leasehold.s3;

import org.jspecify.annotations.NullMarked;
