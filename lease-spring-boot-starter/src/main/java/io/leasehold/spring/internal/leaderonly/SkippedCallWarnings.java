package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.Admission;
import io.leasehold.spring.internal.LeaderContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of a skipped {@link LeaderOnly} call that the leader probably doesn't make either, once for each method and cause. Such
 * calls can't be found before they are made. Thread-safe.
 */
final class SkippedCallWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(SkippedCallWarnings.class);
    private static final List<String> CONTAINER_PACKAGES = List.of(
            "com.google.cloud.pubsub.",
            "io.awspring.cloud.sqs.listener.",
            "org.springframework.amqp.",
            "org.springframework.data.redis.stream.",
            "org.springframework.integration.endpoint.",
            "org.springframework.jms.listener.",
            "org.springframework.kafka.listener.",
            "org.springframework.pulsar.listener.");

    private final Set<LeaderOnlyMethod> warnedOfStart = ConcurrentHashMap.newKeySet();
    private final Set<LeaderOnlyMethod> warnedOfWork = ConcurrentHashMap.newKeySet();
    private final Set<LeaderOnlyMethod> warnedOfListener = ConcurrentHashMap.newKeySet();

    void skipped(LeaderOnlyMethod method, Admission admission, Admission.Caller caller) {
        if (caller == Admission.Caller.UNKNOWN && LeaderContext.isAnyAtWork() && warnedOfWork.add(method)) {
            LOG.warn(
                    "A call of the @LeaderOnly method {} is skipped while other threads work for a lease or a partition. If"
                            + " that work has passed the call to this thread, the call is lost. Wrap the task with"
                            + " ListenerContainer.partOfWork, so that the call throws instead",
                    method);
        }
        if (!admission.hasApplicationStarted() && warnedOfStart.add(method)) {
            LOG.warn(
                    "The @LeaderOnly method {} was skipped, because the application hasn't joined the election yet. A call"
                            + " during the creation or the start of a bean is skipped on every instance. Call it from an"
                            + " ApplicationRunner or a listener of LeadershipAcquired instead",
                    method);
        }
        // Not refused, because the call is correct if every instance receives every message.
        if (!warnedOfListener.contains(method) && isInListener() && warnedOfListener.add(method)) {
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
