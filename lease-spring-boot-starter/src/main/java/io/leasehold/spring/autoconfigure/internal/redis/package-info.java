/** Configures the Redis store. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.redis;

import org.jspecify.annotations.NullMarked;
