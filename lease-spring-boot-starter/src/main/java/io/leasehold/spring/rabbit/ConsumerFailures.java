package io.leasehold.spring.rabbit;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.rabbit.listener.ListenerContainerConsumerFailedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.Lifecycle;

/** Records the fatal consumer failure of each container, which Spring AMQP reports only as an event. Thread-safe. */
final class ConsumerFailures implements ApplicationListener<ListenerContainerConsumerFailedEvent> {
    private final Map<Object, String> failures = Collections.synchronizedMap(new WeakHashMap<>());

    @Override
    public void onApplicationEvent(ListenerContainerConsumerFailedEvent event) {
        // A deliberate stop can interrupt a consumer, which reports that as fatal too.
        if (event.isFatal() && !(event.getThrowable() instanceof InterruptedException)) {
            failures.put(event.getSource(), Objects.requireNonNullElse(event.getReason(), "a consumer has failed"));
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Nullable
    String of(Lifecycle container) {
        String failure = failures.get(container);
        // The event follows the stop, so a running container was started since.
        if (failure != null && container.isRunning()) {
            forget(container);
            return null;
        }
        return failure;
    }

    void forget(Lifecycle container) {
        failures.remove(container);
    }
}
