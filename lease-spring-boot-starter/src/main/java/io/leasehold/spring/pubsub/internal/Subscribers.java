package io.leasehold.spring.pubsub.internal;

import com.google.api.core.ApiService;
import com.google.api.core.ApiService.State;
import com.google.api.gax.batching.FlowControlSettings;
import com.google.api.gax.rpc.ApiException;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.support.SubscriberFactory;
import io.leasehold.internal.Causes;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscribers from one start of a listener to its stop. There is one, unless the {@link Prefetch} limit changes, because a
 * stream's limit is fixed. A replaced subscriber finishes its prefetched messages. The others stop together. Thread-safe.
 */
final class Subscribers {
    private static final Logger LOG = LoggerFactory.getLogger(Subscribers.class);

    private final String subscription;
    private final List<SubscriberFactory> factories;
    private final Prefetch prefetch;
    private final Runnable subscribeAgain;
    private final List<Subscriber> all = new CopyOnWriteArrayList<>();

    /** Those that haven't been replaced. */
    private final List<Subscriber> open = new CopyOnWriteArrayList<>();

    private volatile boolean stopped;
    private volatile @Nullable String failure;
    private boolean adding;

    /** @param subscribeAgain creates a subscriber on the calling thread, and passes it to {@link #started} */
    Subscribers(String subscription, List<SubscriberFactory> factories, Prefetch prefetch, Runnable subscribeAgain) {
        this.subscription = subscription;
        this.factories = factories;
        this.prefetch = prefetch;
        this.subscribeAgain = subscribeAgain;
    }

    /** To be called on the thread that then creates the first subscriber. */
    void limitNext() {
        FlowControls.chooseNext(factories, subscription, prefetch);
    }

    /** Returns false if the calling thread is adding a subscriber. Otherwise none is added from now on. */
    synchronized boolean retire() {
        stopped |= !adding;
        return !adding;
    }

    void started(Subscriber subscriber) {
        FlowControls.forgetNext();
        all.add(subscriber);
        open.add(subscriber);
        subscriber.addListener(new StopTogether(subscriber), Runnable::run);
        // An adapter may have stopped it before the listener was added.
        State state = subscriber.state();
        if (stopped || state == State.STOPPING || state == State.TERMINATED || state == State.FAILED) {
            stop();
        }
        measure(_ -> {});
    }

    /** Passes an observation to the limit, and adds a subscriber if the limit then changes. */
    void measure(Consumer<Prefetch> observation) {
        if (prefetch.isMeasuring()) {
            observation.accept(prefetch);
            changeIfDue();
        }
    }

    private synchronized void changeIfDue() {
        Prefetch.Change change = stopped || adding || open.isEmpty() ? Prefetch.Change.NONE : prefetch.change();
        if (change == Prefetch.Change.NONE) {
            return;
        }
        adding = true;
        try {
            if (change == Prefetch.Change.REPLACE) {
                List<Subscriber> former = List.copyOf(open);
                open.clear();
                former.forEach(Subscriber::stopAsync);
            }
            limitNext();
            subscribeAgain.run();
        } catch (RuntimeException e) {
            failure = "a further subscriber of " + subscription + " can't start: " + describe(e);
            LOG.warn("A further subscriber of {} can't start", subscription, e);
        } finally {
            FlowControls.forgetNext();
            adding = false;
        }
    }

    void stop() {
        stopped = true;
        open.forEach(Subscriber::stopAsync);
    }

    private final class StopTogether extends ApiService.Listener {
        private final Subscriber subscriber;

        StopTogether(Subscriber subscriber) {
            this.subscriber = subscriber;
        }

        @Override
        public void stopping(State from) {
            if (open.contains(subscriber)) {
                stop();
            }
        }

        @Override
        public void failed(State from, Throwable cause) {
            LOG.warn("A subscriber for the subscription {} has failed", subscription, cause);
            stopping(from);
        }
    }

    boolean hasAutomaticLimit() {
        return prefetch.isAutomatic();
    }

    /** How many messages the client will hold at most, or null before the first subscriber has started. */
    @Nullable
    Long limit() {
        if (all.isEmpty()) {
            return null;
        } else if (prefetch.isAutomatic()) {
            return Subscription.DEFAULT_PREFETCH;
        }
        // A test's mock of the subscriber has no settings.
        FlowControlSettings settings = all.get(0).getFlowControlSettings();
        Long limit = settings == null ? null : settings.getMaxOutstandingElementCount();
        return limit == null ? Long.MAX_VALUE : limit;
    }

    /** Why the server has ended a subscriber, or null. */
    @Nullable
    String failure() {
        return open.stream()
                .filter(each -> each.state() == State.FAILED)
                .map(each -> "the subscription " + each.getSubscriptionNameString() + " has ended: "
                        + describe(each.failureCause()))
                .findFirst()
                .orElse(failure);
    }

    /** The server's status code, or else the class. The endpoints show this text, so it omits the message. */
    private static String describe(Throwable failure) {
        return Causes.of(failure).stream()
                .<String>mapMulti((cause, codes) -> {
                    if (cause instanceof ApiException refusal) {
                        codes.accept(refusal.getStatusCode().getCode().name());
                    }
                })
                .findFirst()
                .orElseGet(() -> Causes.rootType(failure));
    }

    boolean isStopping() {
        return all.stream().anyMatch(each -> each.state() == State.STOPPING);
    }
}
