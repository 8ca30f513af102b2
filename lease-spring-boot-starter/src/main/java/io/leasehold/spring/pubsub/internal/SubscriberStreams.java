package io.leasehold.spring.pubsub.internal;

import com.google.api.core.ApiService;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubConfiguration;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.NativeDetector;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/**
 * Closes all streams of a subscriber as soon as it begins to stop. Thread-safe.
 *
 * <p>Google's client closes them in turn, and waits for the messages of each. Meanwhile, the open streams would receive the nacked
 * messages again and again, and use up their delivery attempts. The client has no public access to its streams.
 */
final class SubscriberStreams {
    static final SubscriberStreams OF_CLIENT = new SubscriberStreams("streamingSubscriberConnections");

    private final @Nullable Field field;

    SubscriberStreams(String fieldName) {
        Field found = ReflectionUtils.findField(Subscriber.class, fieldName, List.class);
        boolean usable = found != null
                && ApiService.class.isAssignableFrom(
                        ResolvableType.forField(found).getGeneric().toClass())
                && found.trySetAccessible();
        this.field = usable ? found : null;
    }

    /** Throws if a stop could dead-letter unhandled messages. */
    void requireIfSeveral(String listener, Environment environment) {
        if (field == null && !NativeDetector.inNativeImage() && hasSeveral(environment)) {
            throw PrivateFields.untested(
                    Subscriber.class,
                    "the list of its streams, for the listener '" + listener + "'",
                    " Or set each parallel-pull-count to 1.");
        }
    }

    private static boolean hasSeveral(Environment environment) {
        PubSubConfiguration settings =
                Binder.get(environment).bindOrCreate("spring.cloud.gcp.pubsub", PubSubConfiguration.class);
        settings.initialize("any-project");
        return Stream.concat(
                        Stream.of(settings.getSubscriber()),
                        settings.getFullyQualifiedSubscriberProperties().values().stream())
                .map(PubSubConfiguration.Subscriber::getParallelPullCount)
                .anyMatch(count -> count != null && count > 1);
    }

    /** Listens to the subscriber's state, because adapters and applications stop it too. */
    void closeTogether(Subscriber subscriber, LeaseRuntime runtime) {
        // A test's mock of the subscriber has no list.
        if (field != null && ReflectionUtils.getField(field, subscriber) instanceof List<?> live) {
            Closer closer = new Closer(live, runtime);
            subscriber.addListener(closer, Runnable::run);
            if (subscriber.isRunning()) {
                closer.remember();
            }
        }
    }

    /** Leaves the first stream to the client's own thread, and closes each of the others on a worker. */
    private static final class Closer extends ApiService.Listener {
        private final List<?> live;
        private final LeaseRuntime runtime;
        private List<ApiService> others = List.of();
        private List<CompletableFuture<Void>> stops = List.of();

        Closer(List<?> live, LeaseRuntime runtime) {
            this.live = live;
            this.runtime = runtime;
        }

        /** The client locks the list while it opens the streams, and empties it when a stop begins. */
        synchronized void remember() {
            List<ApiService> streams;
            synchronized (live) {
                streams = live.stream().map(ApiService.class::cast).toList();
            }
            if (others.isEmpty() && streams.size() > 1) {
                others = streams.subList(1, streams.size());
                streams.get(0).addListener(new AwaitOthers(), Runnable::run);
            }
        }

        @Override
        public void running() {
            remember();
        }

        @Override
        public void stopping(ApiService.State from) {
            remember();
            closeOthers();
        }

        private synchronized List<CompletableFuture<Void>> closeOthers() {
            if (stops.isEmpty()) {
                stops = others.stream().map(this::close).toList();
            }
            return stops;
        }

        /** Despite its name, a stream's {@code stopAsync} blocks until its messages have finished. */
        private CompletableFuture<Void> close(ApiService stream) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            Runnable stop = () -> {
                try {
                    stream.stopAsync();
                } finally {
                    done.complete(null);
                }
            };
            // Without a worker, the client closes the stream in its turn.
            return runtime.tryRun(stop) ? done : CompletableFuture.completedFuture(null);
        }

        /**
         * Holds the client's thread, which has to wait for these streams anyway. It would otherwise shut down an executor that the
         * workers still need, and the client would log an error.
         */
        private final class AwaitOthers extends ApiService.Listener {
            @Override
            public void terminated(ApiService.State from) {
                closeOthers().forEach(CompletableFuture::join);
            }
        }
    }
}
