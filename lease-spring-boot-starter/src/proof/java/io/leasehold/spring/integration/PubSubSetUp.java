package io.leasehold.spring.integration;

import io.leasehold.spring.integration.MessagingBeans.Activator;
import io.leasehold.spring.integration.MessagingBeans.Adapter;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.stream.Stream;

/** The ways to let a Pub/Sub subscription follow the lease. */
@SuppressWarnings("ImmutableEnumChecker")
enum PubSubSetUp {
    CONTAINER(List.of(MessagingBeans.Container.class)),
    SERVICE_ACTIVATOR(List.of(Adapter.class, MessagingBeans.LeaderOnlyActivator.class)),
    ROLE("lease.listeners=role:orders", "adapter.role=orders"),
    ERROR_CHANNEL("lease.listeners=role:orders", "adapter.role=orders", "adapter.errors=true"),
    MANUAL_ACK("lease.listeners=role:orders", "adapter.role=orders", "adapter.ack=MANUAL"),
    BEAN_NAME("lease.listeners=adapter"),
    WILDCARD("lease.listeners=*"),
    BINDING_NAME(List.of(MessagingBeans.StreamFunction.class), "lease.listeners=orders-in-0"),
    BINDING_WILDCARD(List.of(MessagingBeans.StreamFunction.class), "lease.listeners=*"),
    STREAM_CONSUMER(List.of(MessagingBeans.LeaderOnlyConsumer.class, MessagingInstance.WithStream.class)),
    COMPOSED_FUNCTION(
            List.of(MessagingBeans.ComposedFunction.class),
            "spring.cloud.function.definition=trim|keep",
            "spring.cloud.stream.function.bindings.trimkeep-in-0=orders-in-0"),
    RECIPE(List.of(MessagingBeans.Recipe.class), "lease.listeners=orders");

    private final List<Class<?>> beans;
    private final String[] properties;

    PubSubSetUp(String... properties) {
        this(List.of(Adapter.class, Activator.class), properties);
    }

    PubSubSetUp(List<Class<?>> beans, String... properties) {
        this.beans = beans;
        this.properties = properties;
    }

    MessagingInstance start(PubSubServer server, LeaseStore store, String... more) {
        return start(server, store, List.of(), more);
    }

    MessagingInstance start(PubSubServer server, LeaseStore store, StateStore states, String... more) {
        return MessagingInstance.onPubSub(
                server.address(),
                store,
                beans,
                context -> context.registerBean(StateStore.class, () -> states),
                Stream.concat(Stream.of(properties), Stream.of(more)).toArray(String[]::new));
    }

    MessagingInstance start(PubSubServer server, LeaseStore store, List<Class<?>> moreBeans, String... more) {
        return MessagingInstance.onPubSub(
                server.address(),
                store,
                Stream.concat(beans.stream(), moreBeans.stream()).toList(),
                Stream.concat(Stream.of(properties), Stream.of(more)).toArray(String[]::new));
    }
}
