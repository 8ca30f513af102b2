package io.leasehold.spring.internal.stream;

import io.leasehold.state.LeaderState;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The term or the partition that a stream runs for.
 *
 * @param partition null if the lease has no partitions
 * @param ending whether the work has to stop
 * @param admit runs an event as the owner's work, so that its transactions are fenced
 * @param giveUp called after each round of failed attempts, so that another instance can try; receives the reason
 */
record StreamOwner(
        LeaderState state,
        @Nullable Integer partition,
        BooleanSupplier ending,
        Consumer<Runnable> admit,
        Consumer<String> giveUp) {}
