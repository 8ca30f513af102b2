package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.listener.EndpointStop;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.Queue;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.messaging.Message;

/** An inbound endpoint for RabbitMQ. */
final class RabbitEndpoint extends ContainerEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(RabbitEndpoint.class);
    private static final String NAME_PREFIX = "inbound.";

    private final AbstractEndpoint endpoint;
    private final ApplicationContext context;
    private volatile @Nullable EndpointStop stop;

    RabbitEndpoint(AbstractEndpoint endpoint, ApplicationContext context) {
        super(endpoint, context);
        this.endpoint = endpoint;
        this.context = context;
    }

    /** Whether all queues of a container are declared to end with their consumer, or as streams, whose entries stay. */
    static boolean keepsNothing(@Nullable Object container, ApplicationContext context) {
        if (!(PrivateFields.read(container, "queues") instanceof List<?> own) || own.isEmpty()) {
            return false;
        }
        List<Queue> queues = own.stream().map(Queue.class::cast).toList();
        List<Queue> declared = new ArrayList<>(queues);
        context.getBeanProvider(Queue.class, false).forEach(declared::add);
        context.getBeanProvider(Declarables.class, false)
                .forEach(each -> declared.addAll(each.getDeclarablesByType(Queue.class)));
        return declared.stream()
                .filter(queue -> queue.isExclusive()
                        || queue.isAutoDelete()
                        || "stream".equals(queue.getArguments().get("x-queue-type")))
                .map(Queue::getActualName)
                .toList()
                .containsAll(queues.stream().map(Queue::getActualName).toList());
    }

    /** The destination is an exchange. The binder shows the queues only in the endpoint's name. */
    @Override
    void bound(Origin origin) {
        String name = endpoint.getBeanName();
        if (name != null && name.startsWith(NAME_PREFIX)) {
            super.bound(new Origin(origin.binderContext(), name.substring(NAME_PREFIX.length()), null));
        }
    }

    /** Requeues the message even if the container discards or dead-letters failures, as a binder's container does. */
    @Override
    void raise(RuntimeException refusal) {
        throw new ImmediateRequeueAmqpException(refusal);
    }

    /** A binding's container is known only once it runs. */
    @Override
    void received(Message<?> message) {
        findStop();
    }

    private @Nullable EndpointStop findStop() {
        if (stop == null) {
            EndpointStop found = containerStop(context);
            synchronized (this) {
                if (stop == null && found != null) {
                    found.applyDefaults();
                    stop = found;
                }
            }
        }
        return stop;
    }

    @Override
    void stop(LeaderLease lease) {
        EndpointStop found = findStop();
        if (found != null) {
            found.stop(endpoint, lease, handlesMessages(), context);
            return;
        }
        endpoint.stop();
        if (handlesMessages()) {
            LOG.warn(
                    "Endpoint {} has stopped during a message, which RabbitMQ may deliver again. Leasehold can't identify its container, so raise that container's shutdownTimeout",
                    endpoint.getComponentName());
        }
    }

    @Override
    @Nullable
    String warning(boolean isBinding) {
        return isBinding
                ? null
                : "A retry recoverer must rethrow failures caused by ImmediateRequeueAmqpException, or a refused message is lost";
    }
}
