package io.leasehold.spring.internal.stream;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One stream on this instance, summed over its partitions. The counts begin with the application.
 *
 * @param lease the lease's name
 * @param name the bean's name
 * @param readings how many connections are open: at most one, or one for each partition
 * @param handled the events or batches that have committed
 * @param reconnects the readings that ended while the term went on
 * @param failures those of them that count as failed
 * @param forgottenPositions the positions that the application has given up
 * @param silence the longest time since an event or a keep-alive; null if the stream doesn't run here
 * @param failure why the stream doesn't go on, without message contents; null if it does
 */
public record StreamStatus(
        String lease,
        String name,
        int readings,
        long handled,
        long reconnects,
        long failures,
        long forgottenPositions,
        @Nullable Duration silence,
        @Nullable String failure) {}
