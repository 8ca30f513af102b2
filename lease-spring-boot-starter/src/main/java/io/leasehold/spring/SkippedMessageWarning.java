package io.leasehold.spring;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once for each {@link LeaderOnly} method that is skipped within a listener that isn't guarded. Such calls can't be found
 * at startup. They aren't refused, because they are correct if every instance receives every message.
 */
final class SkippedMessageWarning {
    private static final Logger LOG = LoggerFactory.getLogger(SkippedMessageWarning.class);
    private static final List<String> CONTAINER_PACKAGES = List.of(
            "com.google.cloud.pubsub.",
            "io.awspring.cloud.sqs.listener.",
            "org.springframework.amqp.",
            "org.springframework.data.redis.stream.",
            "org.springframework.integration.endpoint.",
            "org.springframework.jms.listener.",
            "org.springframework.kafka.listener.",
            "org.springframework.pulsar.listener.");

    private final Set<LeaderOnlyMethod> warned = ConcurrentHashMap.newKeySet();

    void skipped(LeaderOnlyMethod method) {
        if (!warned.contains(method) && isInListener() && warned.add(method)) {
            LOG.warn(
                    "The @LeaderOnly method {} was skipped within a listener that runs without the lease. The message is lost"
                            + " unless the leader receives its own copy. Annotate the listener with @LeaderOnly, or name it in"
                            + " lease.listeners",
                    method);
        }
    }

    private static boolean isInListener() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(
                        frame -> CONTAINER_PACKAGES.stream().anyMatch(frame.getClassName()::startsWith)));
    }
}
