package io.leasehold.internal.partition.work;

import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.telemetry.Failures;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The consecutive failures of the actions on one partition, by their names. They are only reported, and don't affect where
 * the partition runs, because its other actions may be healthy. Thread-safe.
 */
final class ActionFailures {
    /** An application may never run an action again, so its streak is reported only for this long after the last failure. */
    private static final int REPORTED_TTLS = 120;

    /** An application may give each action a new name. */
    private static final int MOST_NAMES = 100;

    private record Streak(int failures, long atNs, String cause) {}

    private final PartitionContext context;
    private final Map<String, Streak> streaks = new TreeMap<>();

    ActionFailures(PartitionContext context) {
        this.context = context;
    }

    synchronized void succeeded(String name) {
        streaks.remove(name);
    }

    synchronized void failed(String name, Throwable cause) {
        Streak before = streaks.get(name);
        if (before == null && streaks.size() >= MOST_NAMES) {
            streaks.values().removeIf(streak -> !isRecent(streak));
        }
        if (before != null || streaks.size() < MOST_NAMES) {
            int failures = before == null ? 1 : Math.min(before.failures + 1, StartFailures.ATTEMPTS);
            streaks.put(name, new Streak(failures, context.nowNs(), Failures.describeWithoutSecrets(cause)));
        }
    }

    /** Describes the first action that keeps failing; null if none does. Omits its name, which may contain a secret. */
    synchronized @Nullable String description() {
        return streaks.values().stream()
                .filter(streak -> streak.failures == StartFailures.ATTEMPTS && isRecent(streak))
                .findFirst()
                .map(streak -> "An action of forEach keeps failing. " + streak.cause)
                .orElse(null);
    }

    private boolean isRecent(Streak streak) {
        return (context.nowNs() - streak.atNs) / REPORTED_TTLS < context.ttlNs();
    }
}
