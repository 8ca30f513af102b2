/** Configures the S3 store. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.s3;

import org.jspecify.annotations.NullMarked;
