package io.leasehold.spring.integration;

import io.leasehold.spring.internal.listener.ListenerCall;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.handler.CompositeMessageHandler;
import org.springframework.messaging.MessageHandler;

/**
 * Recognizes the TCP and WebSocket adapters that connect to a server in order to read its messages. Only for those that are
 * registered after the start, which {@code lease.listeners} can't name.
 */
final class SocketClients {
    private SocketClients() {}

    /** False if the application may also send on that connection, because each instance then needs its own replies. */
    static boolean onlyReads(AbstractEndpoint adapter, ConfigurableListableBeanFactory beans) {
        boolean connects = InboundEndpoint.isFrom(adapter, "ip")
                ? Boolean.TRUE.equals(PrivateFields.read(adapter, "isClientMode"))
                : Boolean.FALSE.equals(PrivateFields.read(adapter, "server"));
        Object connection = connects && adapter instanceof MessageProducerSupport ? connectionOf(adapter) : null;
        return connection != null
                && usersOf(connection, beans).allMatch(user -> isOrHas(user, adapter))
                && beans.getBeansOfType(MessageHandler.class, false, false).values().stream()
                        .noneMatch(handler -> sendsOn(connection, handler));
    }

    /** The beans into which the connection is injected. Null stands for one that isn't a singleton, or doesn't exist yet. */
    private static Stream<@Nullable Object> usersOf(Object connection, ConfigurableListableBeanFactory beans) {
        return beans.getBeansOfType(connection.getClass(), false, false).entrySet().stream()
                .filter(bean -> connection.equals(bean.getValue()))
                .flatMap(bean -> Stream.of(beans.getDependentBeans(bean.getKey())))
                .<@Nullable Object>map(name -> beans.containsSingleton(name) ? beans.getBean(name) : null);
    }

    private static boolean isOrHas(@Nullable Object bean, AbstractEndpoint adapter) {
        return adapter.equals(bean)
                || (bean instanceof IntegrationFlow flow
                        && flow.getIntegrationComponents().containsKey(adapter));
    }

    private static boolean sendsOn(Object connection, MessageHandler handler) {
        return handler instanceof CompositeMessageHandler chain
                ? chain.getHandlers().stream().anyMatch(member -> sendsOn(connection, member))
                : connection.equals(connectionOf(ListenerCall.targetOf(handler)));
    }

    /** The inbound and the outbound adapters use the same names for these fields. */
    private static @Nullable Object connectionOf(Object adapter) {
        Object factory = PrivateFields.read(adapter, "clientConnectionFactory");
        return factory != null ? factory : PrivateFields.read(adapter, "webSocketContainer");
    }
}
