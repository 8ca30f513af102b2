/**
 * The starter's implementation. Not for applications: it can change in any release.
 *
 * <p>{@code container}, {@code leaderonly}, {@code job} and {@code stream} run the leader's work. They build on {@code work},
 * {@code listener}, {@code transaction} and {@code runtime}. The two interfaces here stay because a public class implements them.
 */
@NullMarked
package io.leasehold.spring.internal;

import org.jspecify.annotations.NullMarked;
