/** Leases and states in an S3 bucket. Needs the AWS SDK for Java 2. */
@NullMarked
package io.leasehold.s3;

import org.jspecify.annotations.NullMarked;
