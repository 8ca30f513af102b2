/**
 * The work of a leader, whether it is a message, a job or another call.
 *
 * <p>{@code Admission} decides whether work may begin, and counts it, so that the lease is released only afterwards. {@code
 * LeaderContext} holds the work that the current thread is doing.
 */
@NullMarked
package io.leasehold.spring.internal.work;

import org.jspecify.annotations.NullMarked;
