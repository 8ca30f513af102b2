package io.leasehold.spring.pubsub.internal;

import com.google.api.gax.batching.FlowControlSettings;
import com.google.api.gax.batching.FlowController.LimitExceededBehavior;
import com.google.api.gax.core.ExecutorProvider;
import com.google.cloud.spring.pubsub.support.DefaultSubscriberFactory;
import com.google.cloud.spring.pubsub.support.SubscriberFactory;
import com.google.pubsub.v1.ProjectSubscriptionName;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sets the limits of one subscriber, for which Spring's template has no parameter. It wraps the factory's map of limits, so
 * that the factory's other subscribers keep theirs. A factory of another class keeps its limits too, as does one that has
 * {@code FlowControlSettings} from the application's code. Thread-safe.
 */
final class FlowControls extends AbstractMap<ProjectSubscriptionName, FlowControlSettings> {
    /** Chooses a subscriber's limits. */
    interface Choice {
        /** A subscriber can't be added if it would have threads of its own, although the application has set their number. */
        FlowControlSettings choose(@Nullable FlowControlSettings configured, boolean canAdd);
    }

    private record Next(String subscription, Choice choice) {}

    private static final ThreadLocal<Next> NEXT = new ThreadLocal<>();

    private final DefaultSubscriberFactory factory;
    private final Map<ProjectSubscriptionName, FlowControlSettings> configured;

    private FlowControls(
            DefaultSubscriberFactory factory, Map<ProjectSubscriptionName, FlowControlSettings> configured) {
        this.factory = factory;
        this.configured = configured;
    }

    /** Applies to the next subscriber that this thread creates for the subscription, with any of the factories. */
    static void chooseNext(Iterable<SubscriberFactory> factories, String subscription, Choice choice) {
        factories.forEach(FlowControls::install);
        NEXT.set(new Next(subscription, choice));
    }

    static void forgetNext() {
        NEXT.remove();
    }

    /**
     * Settings that ask the server for fewer messages than the client accepts. A server may exceed its limit, and a stop can't nack
     * what the client hasn't read. The client reads the stream's limit from the getter, and its own from a copy.
     */
    static FlowControlSettings askingFor(long messages, FlowControlSettings accepted) {
        return new FlowControlSettings() {
            @Override
            public Long getMaxOutstandingElementCount() {
                return messages;
            }

            @Override
            public @Nullable Long getMaxOutstandingRequestBytes() {
                return accepted.getMaxOutstandingRequestBytes();
            }

            @Override
            public LimitExceededBehavior getLimitExceededBehavior() {
                return accepted.getLimitExceededBehavior();
            }

            @Override
            public Builder toBuilder() {
                return accepted.toBuilder();
            }
        };
    }

    @SuppressWarnings("unchecked")
    private static synchronized void install(SubscriberFactory factory) {
        if (factory instanceof DefaultSubscriberFactory known) {
            if (PrivateFields.read(known, "flowControlSettingsMap") instanceof Map<?, ?> map
                    && !(map instanceof FlowControls)) {
                known.setFlowControlSettingsMap(
                        new FlowControls(known, (Map<ProjectSubscriptionName, FlowControlSettings>) map));
            }
        } else if (PrivateFields.read(factory, "delegate") instanceof SubscriberFactory traced) {
            install(traced);
        }
    }

    private static boolean isNext(@Nullable Object key) {
        Next next = NEXT.get();
        return next != null
                && key instanceof ProjectSubscriptionName name
                && Set.of(name.getSubscription(), name.toString()).contains(next.subscription());
    }

    @Override
    public boolean containsKey(@Nullable Object key) {
        return isNext(key) || configured.containsKey(key);
    }

    @Override
    public @Nullable FlowControlSettings get(@Nullable Object key) {
        if (!isNext(key)) {
            return configured.get(key);
        }
        Next next = NEXT.get();
        NEXT.remove();
        ExecutorProvider threads = factory.getExecutorProvider(next.subscription());
        return next.choice()
                .choose(
                        factory.getFlowControlSettings(next.subscription()),
                        threads == null || !threads.shouldAutoClose());
    }

    @Override
    public Set<Entry<ProjectSubscriptionName, FlowControlSettings>> entrySet() {
        return configured.entrySet();
    }
}
