/** What jobs, streams and health checks need to know of transactions. The fence is in {@code spring.transaction}. */
@NullMarked
package io.leasehold.spring.internal.transaction;

import org.jspecify.annotations.NullMarked;
