package io.leasehold.spring.internal.stream;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A lease that streams can follow, and its properties.
 *
 * @param leader null if the lease has partitions
 * @param listeners the value of {@code lease.listeners}
 * @param attempts consecutive failures after which another instance takes over
 * @param silenceTimeout zero for none
 */
public record StreamLease(
        LeaseSettings settings,
        @Nullable LeaderLease leader,
        List<String> listeners,
        int attempts,
        Duration silenceTimeout) {
    String name() {
        return settings.name();
    }
}
