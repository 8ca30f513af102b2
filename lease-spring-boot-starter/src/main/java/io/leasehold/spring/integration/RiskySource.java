package io.leasehold.spring.integration;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;

/** The message sources and adapters of Spring Integration that lose messages in a way that no guard can prevent. */
enum RiskySource {
    FILES(
            "FileReadingMessageSource",
            "scanner.headFilter.maxNumberOfFiles",
            "It queues files in memory, so a hand-over can strand them, and a later term can deliver files that are gone",
            "Use new FileReadingMessageSource(1) without a filter, but only if the handler removes every entry, even after a"
                    + " failure, because an entry that stays in the directory blocks the rest"),
    REMOTE_FILES(
            "AbstractInboundFileSynchronizingMessageSource",
            null,
            "It can download or mark more files than a poll handles, even with maxFetchSize(1), so a hand-over strands the"
                    + " rest on this instance",
            "Use a streaming adapter"),
    MAIL(
            "MailReceivingMessageSource",
            "mailReceiver.maxFetchSize",
            "It fetches and marks more mails than a poll handles, so a hand-over strands the rest on this instance",
            "Set maxFetchSize(1)"),
    IMAP_IDLE(
            "ImapIdleChannelAdapter",
            null,
            "It marks mails before it handles them, so a hand-over loses those that it has just fetched",
            "Poll the mailbox instead, with maxFetchSize(1)"),
    PAHO(
            "AbstractMqttMessageDrivenChannelAdapter",
            null,
            "Paho's adapter or its ClientManager can be connected on a standby and lose messages there, and the health stays UP"
                    + " if the adapter dies",
            "Use the MQTT stream in lease-spring-boot-starter/docs/stream-recipes.md"),
    DEBEZIUM(
            "DebeziumMessageProducer",
            null,
            "Its engine can't start twice, so this instance copies nothing from its second term on, while the health stays UP",
            "Use the Debezium stream in lease-spring-boot-starter/docs/stream-recipes.md");

    private final String type;
    private final @Nullable String fetchSize;
    private final String warning;

    /**
     * @param type the simple name, because the packages differ between versions
     * @param fetchSize the field that removes the risk if it is 1; null if there is none
     */
    RiskySource(String type, @Nullable String fetchSize, String harm, String remedy) {
        this.type = "." + type;
        this.fetchSize = fetchSize;
        this.warning = harm + ". " + remedy;
    }

    /** Null if no risk is known. Any other result for a polled source means that it queues items in memory. */
    static @Nullable RiskySource of(Object source) {
        return Stream.of(values())
                .filter(risk -> risk.appliesTo(source))
                .findFirst()
                .orElse(null);
    }

    private boolean appliesTo(Object source) {
        DirectFieldAccessor fields = new DirectFieldAccessor(source);
        return InboundEndpoint.classNames(source)
                        .anyMatch(name -> name.startsWith(InboundEndpoint.INTEGRATION) && name.endsWith(type))
                && !(fetchSize != null
                        && fields.isReadableProperty(fetchSize)
                        && Integer.valueOf(1).equals(fields.getPropertyValue(fetchSize)));
    }

    String warning() {
        return warning;
    }
}
