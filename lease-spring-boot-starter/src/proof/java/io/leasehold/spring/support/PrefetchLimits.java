package io.leasehold.spring.support;

import io.leasehold.LeaderLease;
import io.leasehold.internal.state.TransactionalState;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The prefetch limits in a leader's state. */
@NullMarked
public final class PrefetchLimits {
    private static final String PREFIX = "@leasehold/prefetch/";

    private PrefetchLimits() {}

    public static List<String> stored(LeaderLease lease) {
        return stateOf(lease).acknowledged().entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(PREFIX))
                .map(Map.Entry::getValue)
                .toList();
    }

    public static TransactionalState stateOf(LeaderLease lease) {
        return (TransactionalState) lease.current().orElseThrow().state();
    }
}
