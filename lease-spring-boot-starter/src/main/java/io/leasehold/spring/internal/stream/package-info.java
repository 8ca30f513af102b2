/**
 * Runs the {@link io.leasehold.spring.LeaderStream} beans. Not for applications: it can change in any release.
 *
 * <p>{@code Streams} finds them. A {@code StreamRunner} reconnects one stream during one term, and each of its connections is a
 * {@code StreamReading}.
 */
@NullMarked
package io.leasehold.spring.internal.stream;

import org.jspecify.annotations.NullMarked;
