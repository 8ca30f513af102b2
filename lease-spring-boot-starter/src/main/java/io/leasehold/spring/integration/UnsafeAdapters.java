package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.support.management.MessageSourceManagement;

/** Refuses the adapters of Spring Integration that lose messages at a hand-over in a way that no guard can prevent. */
final class UnsafeAdapters {
    static final String POLLERS = "lease-spring-boot-starter/docs/pollers.md";
    private static final String RECIPES = "lease-spring-boot-starter/docs/streams.md";

    private UnsafeAdapters() {}

    static void check(AbstractEndpoint adapter, SetupProblems problems) {
        checkFields(adapter instanceof SourcePollingChannelAdapter poller ? InboundEndpoint.sourceOf(poller) : adapter);
        String subject = "The adapter '" + adapter.getBeanName() + "' can't follow a lease. ";
        Object limited = adapter instanceof SourcePollingChannelAdapter poller && poller.getMaxMessagesPerPoll() > 0
                ? InboundEndpoint.sourceOf(poller)
                : null;
        if (limited != null && takesSeveralFiles(limited)) {
            problems.add(new LeaseConfigurationException(
                    subject
                            + "It downloads more files than a poll handles, so a hand-over would strand the rest on this instance.",
                    "Set the poller's maxMessagesPerPoll to -1. If the poller limits the handler's rate, move that limit into the"
                            + " handler first."));
        }
        if (limited != null && takesSeveralMails(limited)) {
            problems.add(new LeaseConfigurationException(
                    subject
                            + "It marks more mails than a poll handles, so a hand-over would strand the rest on this instance.",
                    "Set its maxFetchSize to 1. If the receiver has a selector, first follow " + POLLERS
                            + ", because a rejected mail would block the others."));
        }
        if (is(adapter, "ImapIdleChannelAdapter") && hidesFetchedMails(PrivateFields.read(adapter, "mailReceiver"))) {
            problems.add(new LeaseConfigurationException(
                    subject + "IMAP idle marks mails before it handles them, and drops the rest when it is stopped.",
                    "Poll the mailbox instead, with a maxFetchSize of 1. See " + POLLERS + "."));
        }
        if (is(adapter, "AbstractMqttMessageDrivenChannelAdapter")
                && (PrivateFields.read(adapter, "clientManager") != null || !isAtMostOnce(adapter))) {
            problems.add(new LeaseConfigurationException(
                    subject
                            + "Paho's adapter or its ClientManager can be connected on a standby, and lose messages there.",
                    "Use the MQTT stream in " + RECIPES
                            + ". Keep the client id, so that the session's messages are kept."));
        }
        if (is(adapter, "DebeziumMessageProducer")) {
            problems.add(new LeaseConfigurationException(
                    subject
                            + "Its engine can't start twice, so an instance would copy nothing from its second term on.",
                    "Use the Debezium stream in " + RECIPES
                            + ". It doesn't read the adapter's offsets, so it begins with a"
                            + " snapshot, which repeats the rows."));
        }
    }

    private static void checkFields(Object source) {
        PrivateFields.check(source);
        // The cache is new in Spring Integration 7, as is this package.
        Object local = PrivateFields.read(source, "fileSource");
        Object synchronizer = PrivateFields.read(source, "synchronizer");
        if (local != null && synchronizer != null && InboundEndpoint.isFrom(local, "file.inbound")) {
            PrivateFields.require(synchronizer.getClass(), "fetchCache");
        }
    }

    private static boolean takesSeveralFiles(Object source) {
        return Backlog.of(source) instanceof DownloadBacklog downloads
                && downloads.takesFiles()
                && source instanceof MessageSourceManagement limit
                && limit.getMaxFetchSize() != 1;
    }

    private static boolean takesSeveralMails(Object source) {
        Object receiver = InboundEndpoint.isFrom(source, "mail") ? PrivateFields.read(source, "mailReceiver") : null;
        return hidesFetchedMails(receiver) && !Integer.valueOf(1).equals(PrivateFields.read(receiver, "maxFetchSize"));
    }

    /** Takes the simple name, because the packages differ between versions. */
    private static boolean is(Object adapter, String type) {
        return InboundEndpoint.classNames(adapter)
                .anyMatch(name -> name.startsWith(InboundEndpoint.INTEGRATION) && name.endsWith("." + type));
    }

    /** Spring Integration's own search skips every mail that was fetched before. */
    private static boolean hidesFetchedMails(@Nullable Object receiver) {
        Object search = PrivateFields.read(receiver, "searchTermStrategy");
        return (search != null && InboundEndpoint.isBuiltIn(search))
                || Boolean.TRUE.equals(PrivateFields.read(receiver, "shouldMarkMessagesAsRead"))
                || Boolean.TRUE.equals(PrivateFields.read(receiver, "shouldDeleteMessages"));
    }

    /** Whether it subscribes to MQTT topics, and only with QoS 0. */
    static boolean isAtMostOnce(@Nullable Object adapter) {
        return PrivateFields.read(adapter, "topics") instanceof Map<?, ?> qualities
                && !qualities.isEmpty()
                && qualities.values().stream().allMatch(Integer.valueOf(0)::equals);
    }
}
