package io.leasehold.spring.integration;

import io.leasehold.spring.integration.InboundEndpoint.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.stream.binder.AbstractMessageChannelBinder;
import org.springframework.cloud.stream.binder.Binder;
import org.springframework.cloud.stream.binder.DefaultBinderFactory;
import org.springframework.cloud.stream.config.ConsumerEndpointCustomizer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.core.MessageProducer;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.MessageProducerSupport;

/**
 * Captures the consumer endpoints that binders create. They aren't beans, and a binder passes them only to its single
 * {@link ConsumerEndpointCustomizer}. The application's own customizer is still called.
 */
final class StreamBinders implements DefaultBinderFactory.Listener {
    private static final ThreadLocal<@Nullable Created> CREATED = new ThreadLocal<>();

    record Created(AbstractEndpoint endpoint, Origin origin) {}

    private final List<ConfigurableApplicationContext> unobserved = new ArrayList<>();
    private boolean observing;

    /** The endpoint of the binding that this thread has just created. */
    static @Nullable Created takeCreated() {
        Created created = CREATED.get();
        CREATED.remove();
        return created;
    }

    @Override
    public synchronized void afterBinderContextInitialized(String name, ConfigurableApplicationContext binderContext) {
        unobserved.add(binderContext);
        if (observing) {
            observe();
        }
    }

    /** Binders stay untouched until a binding follows a lease. */
    synchronized void observe() {
        observing = true;
        unobserved.forEach(StreamBinders::customize);
        unobserved.clear();
    }

    @SuppressWarnings("unchecked")
    static void customize(ConfigurableApplicationContext context) {
        for (String name : context.getBeanNamesForType(Binder.class)) {
            if (context.getBean(name) instanceof AbstractMessageChannelBinder<?, ?, ?> binder) {
                List<ConsumerEndpointCustomizer<MessageProducer>> injected = Stream.of(
                                context.getBeanFactory().getDependenciesForBean(name))
                        .filter(bean -> context.containsBean(bean)
                                && context.isTypeMatch(bean, ConsumerEndpointCustomizer.class))
                        .map(bean -> (ConsumerEndpointCustomizer<MessageProducer>) context.getBean(bean))
                        .toList();
                binder.setConsumerEndpointCustomizer((endpoint, destination, group) -> {
                    injected.forEach(customizer -> customizer.configure(endpoint, destination, group));
                    CREATED.set(
                            endpoint instanceof MessageProducerSupport producer
                                    ? new Created(producer, new Origin(context, destination, group))
                                    : null);
                });
            }
        }
    }
}
