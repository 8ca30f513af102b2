package io.leasehold.spring.pubsub.internal;

import com.google.api.gax.grpc.GrpcCallContext;
import com.google.api.gax.rpc.ApiException;
import com.google.api.gax.rpc.StatusCode.Code;
import com.google.cloud.pubsub.v1.stub.SubscriberStub;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberOperations;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberTemplate;
import com.google.cloud.spring.pubsub.support.PubSubSubscriptionUtils;
import com.google.cloud.spring.pubsub.support.SubscriberFactory;
import com.google.iam.v1.TestIamPermissionsRequest;
import io.grpc.CallOptions;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Finds out whether a subscription's server can be reached. Google's client retries a lost connection silently, so an
 * outage looks like an idle subscription.
 *
 * <p>This class calls {@code testIamPermissions}, which needs no permission and touches no
 * message. Any answer counts, even an error. The probe has a connection of its own, so it doesn't notice if only the
 * subscriber's connection is broken.
 *
 * <p>A message doesn't prove a connection, because it may have been prefetched minutes ago. Messages count only while no probe
 * has ever been answered, because the probe may then be asking the wrong server. Thread-safe.
 *
 * <p>A container's probe uses the settings of its template. Adapters and polled sources hide theirs, so their probe
 * uses those of the template beans. It uses the default endpoint until a polled source has had its first message. A
 * poller whose pulls are denied still counts as connected.
 */
public final class SubscriptionProbe {
    /** Stands in for an unknown name. The server also answers for a subscription that doesn't exist. */
    public static final String ANY_SUBSCRIPTION = "leasehold-probe";

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionProbe.class);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How long an unused connection stays open. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(30);

    /** The codes that gRPC uses for a failed transport. */
    private static final Set<Code> NO_ANSWER =
            Set.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.CANCELLED, Code.INTERNAL, Code.UNKNOWN);

    private final LeaseRuntime runtime;
    private final Supplier<List<SubscriberFactory>> factories;
    private final AtomicReference<@Nullable SubscriberStub> unused = new AtomicReference<>();

    private volatile String subscription = ANY_SUBSCRIPTION;
    private volatile boolean asking;
    private volatile boolean everAnswered;
    private boolean everAsked;
    private long askedNs;
    private @Nullable Long unansweredSinceNs;

    // Only the one running probe uses these.
    private int failures;
    private Future<?> expiry = CompletableFuture.completedFuture(null);

    /** After a probe without an answer, the next factory is tried. Without a factory, the server counts as reachable. */
    public SubscriptionProbe(LeaseRuntime runtime, Supplier<List<SubscriberFactory>> factories) {
        this.runtime = runtime;
        this.factories = factories;
        this.askedNs = runtime.nowNs();
    }

    /** The factories of all template beans, because an endpoint doesn't expose its own template. */
    public static List<SubscriberFactory> factoriesOf(ListableBeanFactory beans) {
        return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, PubSubSubscriberOperations.class, false, false)
                .values()
                .stream()
                .map(SubscriptionProbe::factoryOf)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    private static @Nullable SubscriberFactory factoryOf(PubSubSubscriberOperations operations) {
        if (operations instanceof PubSubTemplate template) {
            return template.getSubscriberFactory();
        }
        return operations instanceof PubSubSubscriberTemplate template ? template.getSubscriberFactory() : null;
    }

    /** The name selects the subscription's own endpoint, if it has one. */
    public void setSubscription(String subscription) {
        this.subscription = subscription;
    }

    /** To be called at each start. */
    public synchronized void reset() {
        askedNs = runtime.nowNs();
        unansweredSinceNs = null;
    }

    /** To be called for each message. The first one makes a probe due, because the server has just been reachable. */
    public synchronized void messageReceived() {
        if (!everAnswered) {
            unansweredSinceNs = null;
        }
        if (!everAsked) {
            askedNs = runtime.nowNs() - MAX_INTERVAL.toNanos();
        }
    }

    /** Whether the probes have had no answer for their timeout. Begins a probe if one is due, and doesn't block. */
    public synchronized boolean isDisconnected(Duration ttl) {
        long nowNs = runtime.nowNs();
        if (nowNs - askedNs >= Math.min(MAX_INTERVAL.toNanos(), ttl.toNanos() / 3) && !asking) {
            askedNs = nowNs;
            everAsked = true;
            unansweredSinceNs = Objects.requireNonNullElse(unansweredSinceNs, nowNs);
            asking = true;
            if (!runtime.tryRun(this::probe)) {
                asking = false;
                reset();
            }
        }
        return isUnanswered();
    }

    /** Like {@link #isDisconnected}, without a new probe. */
    public synchronized boolean isUnanswered() {
        return unansweredSinceNs != null && runtime.nowNs() - unansweredSinceNs >= TIMEOUT.toNanos();
    }

    private void probe() {
        try {
            List<SubscriberFactory> known = factories.get();
            if (known.isEmpty() || answers(known.get(Math.floorMod(failures, known.size())))) {
                reset();
            } else {
                failures++;
            }
        } catch (RuntimeException e) {
            LOG.debug("Can't probe the subscription {}, so it counts as reachable", subscription, e);
            reset();
        } finally {
            asking = false;
        }
    }

    /** Keeps only a connection that works, because a dead one could outlast the outage by minutes. */
    private boolean answers(SubscriberFactory factory) {
        String name = fullName(factory, subscription);
        expiry.cancel(false);
        SubscriberStub stub =
                Objects.requireNonNullElseGet(unused.getAndSet(null), () -> factory.createSubscriberStub(name));
        boolean answered = false;
        try {
            answered = answers(stub, name);
            return answered;
        } finally {
            if (answered) {
                everAnswered = true;
                unused.set(stub);
                expiry = runtime.runAfter(KEEP_ALIVE.toNanos(), this::closeUnused);
            } else {
                stub.shutdownNow();
            }
        }
    }

    /** Makes the probe's call on a connection that it then closes. Blocks for up to the timeout. */
    static void askOnce(SubscriberFactory factory, String subscription) {
        String name = fullName(factory, subscription);
        SubscriberStub stub = factory.createSubscriberStub(name);
        try {
            boolean unused = answers(stub, name);
        } finally {
            stub.shutdownNow();
        }
    }

    private static String fullName(SubscriberFactory factory, String subscription) {
        return PubSubSubscriptionUtils.toProjectSubscriptionName(subscription, factory.getProjectId())
                .toString();
    }

    private static boolean answers(SubscriberStub stub, String name) {
        TestIamPermissionsRequest request = TestIamPermissionsRequest.newBuilder()
                .setResource(name)
                .addPermissions("pubsub.subscriptions.consume")
                .build();
        // Without retries, because they would wait for the threads that handle messages.
        GrpcCallContext once = GrpcCallContext.createDefault()
                .withCallOptions(CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS))
                .withRetryableCodes(Set.of());
        try {
            stub.testIamPermissionsCallable().call(request, once);
            return true;
        } catch (ApiException e) {
            LOG.debug("The probe of the subscription {} has ended with {}", name, e.toString());
            return !NO_ANSWER.contains(e.getStatusCode().getCode());
        }
    }

    private void closeUnused() {
        SubscriberStub stub = unused.getAndSet(null);
        if (stub != null) {
            stub.shutdownNow();
        }
    }
}
