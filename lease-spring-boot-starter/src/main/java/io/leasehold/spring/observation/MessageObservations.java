package io.leasehold.spring.observation;

import io.leasehold.internal.Causes;
import io.leasehold.spring.internal.listener.MessageObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;

/** Observes each message of a Pub/Sub container, within its publisher's trace. Thread-safe. */
final class MessageObservations implements MessageObserver {
    private static final Logger LOG = LoggerFactory.getLogger(MessageObservations.class);

    private final ObservationRegistry registry;

    /** Whether Spring Cloud GCP reads the attributes itself. Its span then has to stay the parent. */
    private final boolean tracedByGcp;

    MessageObservations(ObservationRegistry registry, Environment environment) {
        this.registry = registry;
        this.tracedByGcp =
                !"false".equalsIgnoreCase(environment.getProperty("spring.cloud.gcp.trace.pubsub.enabled", "false"));
    }

    @Override
    public void observe(String lease, String listener, Map<String, String> attributes, Handling handling)
            throws Exception {
        Observation observation = startInTrace(lease, listener, attributes);
        try {
            // This also records a failure.
            observation.scopedChecked(handling::run);
        } finally {
            observation.stop();
        }
    }

    private Observation startInTrace(String lease, String listener, Map<String, String> attributes) {
        if (!tracedByGcp) {
            ReceiverContext<Map<String, String>> context = new ReceiverContext<>(MessageObservations::traceField);
            context.setCarrier(attributes);
            try {
                return start(lease, listener, context);
            } catch (RuntimeException e) {
                // Some propagators throw for a malformed attribute, and quote it. The message itself may be good.
                LOG.debug("Listener {} can't continue a message's trace: {}", listener, Causes.rootType(e));
            }
        }
        return start(lease, listener, new Observation.Context());
    }

    private Observation start(String lease, String listener, Observation.Context context) {
        return Observation.createNotStarted("lease.pubsub.message", () -> context, registry)
                .contextualName("message " + listener)
                .lowCardinalityKeyValue("name", lease)
                .lowCardinalityKeyValue("listener", listener)
                .start();
    }

    /** Google's publishers add a prefix to the W3C fields. The fields of two traces must not be mixed. */
    private static @Nullable String traceField(Map<String, String> attributes, String name) {
        String value = attributes.get(name);
        return value != null || attributes.containsKey("traceparent") ? value : attributes.get("googclient_" + name);
    }
}
