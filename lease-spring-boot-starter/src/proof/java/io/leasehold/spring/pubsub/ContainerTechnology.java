package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.ListenerTechnology;
import io.leasehold.spring.support.PubSubClient;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;

/**
 * An application with one container, and no property that names it. An outage cuts the application's connections. The POM runs the
 * classes named {@code *Check} in this package without Spring Integration.
 */
@NullMarked
interface ContainerTechnology extends ListenerTechnology {
    /** Creates the subscription if it doesn't exist, and returns the port at which an application reaches it. */
    int portOf(String destination);

    @Override
    default boolean keepsMessages() {
        return true;
    }

    @Override
    default String[] properties() {
        return new String[] {
            BootModules.only(),
            "lease.listeners=",
            // A message that is on its way when its stream closes waits for this deadline. The default is a minute.
            "spring.cloud.gcp.pubsub.subscriber.max-duration-per-ack-extension=10",
        };
    }

    @Override
    default void addListener(GenericApplicationContext context, Consumer<String> handler) {
        String destination = context.getEnvironment().getRequiredProperty("destination");
        PubSubClient.connect(context, "127.0.0.1:" + portOf(destination));
        context.registerBean(
                "orders",
                PubSubListenerContainer.class,
                () -> create(context.getBean(PubSubTemplate.class), destination, handler));
    }

    default PubSubListenerContainer create(PubSubTemplate template, String subscription, Consumer<String> handler) {
        return new PubSubListenerContainer(template, subscription, String.class, handler::accept);
    }

    @Override
    default void send(ApplicationContext context, String destination, String text) {
        context.getBean(PubSubTemplate.class).publish(destination, text).join();
    }

    @Override
    default SmartLifecycle container(ApplicationContext context) {
        return context.getBean("orders", PubSubListenerContainer.class);
    }
}
