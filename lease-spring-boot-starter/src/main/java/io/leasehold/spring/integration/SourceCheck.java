package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isFrom;
import static io.leasehold.spring.internal.setup.PrivateFields.read;

import io.leasehold.spring.integration.FlowSources.Source;
import io.leasehold.spring.internal.listener.AcceptedLoss;
import io.leasehold.spring.internal.listener.ListenerNames;
import io.leasehold.spring.internal.listener.NamedListeners;
import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.function.BiConsumer;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NativeDetector;
import org.springframework.integration.channel.AbstractExecutorChannel;
import org.springframework.integration.channel.PublishSubscribeChannel;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.store.MessageGroupQueue;
import org.springframework.integration.store.SimpleMessageStore;
import org.springframework.messaging.MessageChannel;

/** Refuses a leader's source whose settings let a hand-over lose messages, whatever its handler does. */
record SourceCheck(HandlerTracer tracer, FlowSources sources, AcceptedLoss loss, ApplicationContext context)
        implements SetupCheck {
    private static final String HARM = " Their source doesn't wait for that, so a hand-over can lose them.";
    private static final String PARALLEL =
            " For parallel work, raise the container's concurrency or give the poller a taskExecutor, if the order doesn't matter.";

    @Override
    public void check(SetupProblems problems) {
        boolean hasWildcard = context.getBean(NamedListeners.class).namedFor("").contains(ListenerNames.EVERY);
        if (!hasWildcard && sources.followedGroups().isEmpty()) {
            return;
        }
        FlowGraph graph = tracer.graph();
        for (Source source : sources.all(graph)) {
            if (source.follows()) {
                problems.collect(() -> checkFollower(source, graph, problems));
            } else if (hasWildcard && source.endpoint() instanceof MessageProducerSupport adapter) {
                problems.collect(() -> checkSocket(source, adapter));
            }
        }
    }

    private void checkFollower(Source source, FlowGraph graph, SetupProblems problems) {
        String name = source.name();
        List<String> names = sources.namesOf(source);
        BiConsumer<String, String> refuse = (problem, safeForm) -> loss.refuse(names, problem, safeForm, problems);
        Bindings bindings = tracer.bindings();
        AbstractEndpoint endpoint = source.endpoint();
        if (endpoint == null && bindings.isAnonymous(name)) {
            refuse.accept(
                    "The binding '" + name
                            + "' follows a lease, but has no group, so a hand-over loses or repeats messages.",
                    "Set spring.cloud.stream.bindings." + name + ".group. On a running service, first follow "
                            + UnsafeAdapters.POLLERS + ", because a new group can repeat old messages.");
        }
        // A native image doesn't show an endpoint's settings.
        if (endpoint == null
                ? bindings.acknowledgesManually(name)
                : NativeDetector.inNativeImage() || !SourceSettings.losesOnReturn(endpoint, context)) {
            return;
        }
        String messages = "The messages of '" + names.getFirst() + "' ";
        if (bindings.isReactive(name)) {
            refuse.accept(messages + "go to a reactive function." + HARM, "Use a function that takes one message.");
        }
        tracer.asyncHandlersOf(names)
                .forEach(handler -> refuse.accept(
                        messages + "wait in memory for the @Async method " + handler + "." + HARM,
                        "Remove @Async." + PARALLEL));
        graph.downstreamOf(source.channel()).stream()
                .filter(channel -> !NativeDetector.inNativeImage() && holdsMessagesInMemory(channel))
                .forEach(channel -> refuse.accept(
                        messages + "wait in memory, in " + channel + "." + HARM,
                        "Use a DirectChannel there." + PARALLEL));
    }

    static boolean holdsMessagesInMemory(MessageChannel channel) {
        PrivateFields.check(channel);
        if (channel instanceof QueueChannel) {
            Object queue = read(channel, "queue");
            return queue instanceof MessageGroupQueue
                    ? read(queue, "messageGroupStore") instanceof SimpleMessageStore
                    : queue == null || queue.getClass().getName().startsWith("java.util.");
        }
        return channel instanceof AbstractExecutorChannel
                && (!(channel instanceof PublishSubscribeChannel) || read(channel, "executor") != null);
    }

    /** Only the application knows whether it also sends on a client's connection. */
    private void checkSocket(Source source, MessageProducerSupport adapter) {
        if (!adapter.isAutoStartup() || !isFrom(adapter, "ip", "websocket")) {
            return;
        }
        PrivateFields.check(adapter);
        if (Boolean.TRUE.equals(read(adapter, "isClientMode")) || Boolean.FALSE.equals(read(adapter, "server"))) {
            String name = sources.namesOf(source).getFirst();
            throw new LeaseConfigurationException(
                    "lease.listeners is \"*\", which doesn't say whether the socket client '" + name
                            + "' runs only on the leader.",
                    "Replace \"*\" with the names of the flows and listeners that only the leader should run, and put @LeaderOnly on those without an id. Include '"
                            + name
                            + "' unless a standby sends on its connection, or every instance needs its messages.");
        }
    }
}
