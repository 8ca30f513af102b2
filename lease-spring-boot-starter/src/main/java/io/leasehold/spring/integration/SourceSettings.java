package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isFrom;
import static io.leasehold.spring.internal.setup.PrivateFields.isUnset;
import static io.leasehold.spring.internal.setup.PrivateFields.read;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.gateway.MessagingGatewaySupport;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Reads an inbound endpoint's settings. An unknown source or a missing field counts as one that can lose messages. */
final class SourceSettings {
    private SourceSettings() {}

    /** Whether the next leader misses a message once the endpoint's send has returned. A gateway waits for the reply. */
    static boolean losesOnReturn(AbstractEndpoint endpoint, ApplicationContext context) {
        Object source =
                endpoint instanceof SourcePollingChannelAdapter poller ? InboundEndpoint.sourceOf(poller) : endpoint;
        Object container = read(endpoint, isFrom(endpoint, "jms") ? "listenerContainer" : "messageListenerContainer");
        return !(endpoint instanceof MessagingGatewaySupport
                || acknowledgesManually(source, container)
                || (endpoint instanceof SourcePollingChannelAdapter && onlyReads(source))
                || InboundEndpoint.isLocal(endpoint)
                || UnsafeAdapters.isAtMostOnce(endpoint)
                || (isFrom(endpoint, "redis") && read(endpoint, "topics") != null)
                || (isFrom(endpoint, "amqp") && RabbitEndpoint.keepsNothing(container, context))
                || (isFrom(endpoint, "jms") && isPlainTopic(container)));
    }

    private static boolean acknowledgesManually(Object source, @Nullable Object container) {
        return Boolean.TRUE.equals(read(source, "manualAcks"))
                || Boolean.FALSE.equals(read(source, "autoAck"))
                || Boolean.FALSE.equals(read(container, "autoSettle"))
                || Stream.of(
                                read(source, "ackMode"),
                                read(container, "acknowledgeMode"),
                                read(container, "containerProperties.ackMode"))
                        .anyMatch(mode -> StringUtils.startsWithIgnoreCase(String.valueOf(mode), "manual"));
    }

    /** Whether a polled source leaves its items to the next leader. */
    static boolean onlyReads(Object source) {
        if (isFrom(source, "file")) {
            return !Boolean.TRUE.equals(read(source, "synchronizer.deleteRemoteFiles"))
                    && Stream.of("scanner.filter", "synchronizer.filter", "filter")
                            .noneMatch(path -> FileFilters.at(source, path).areShared());
        }
        return isFrom(source, "jmx", "resource")
                || (isFrom(source, "jdbc") && isUnset(source, "updateSql"))
                || (isFrom(source, "mongodb") && isUnset(source, "updateExpression"))
                || Boolean.FALSE.equals(read(source, "jpaExecutor.deleteAfterPoll"))
                || (isFrom(source, "feed")
                        && Stream.ofNullable(read(source, "metadataStore"))
                                .anyMatch(store -> isFrom(store, "metadata")));
    }

    private static boolean isPlainTopic(@Nullable Object container) {
        Object destination = read(container, "destination");
        boolean isTopic = Boolean.TRUE.equals(read(container, "pubSubDomain"))
                || (destination != null
                        && ClassUtils.getAllInterfacesAsSet(destination).stream()
                                .anyMatch(type -> type.getName().equals("jakarta.jms.Topic")));
        return isTopic
                && Boolean.FALSE.equals(read(container, "subscriptionDurable"))
                && Boolean.FALSE.equals(read(container, "subscriptionShared"));
    }
}
