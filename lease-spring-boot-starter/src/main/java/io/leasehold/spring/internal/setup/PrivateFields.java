package io.leasehold.spring.internal.setup;

import static java.util.Map.entry;

import io.leasehold.store.LeaseConfigurationException;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.NativeDetector;
import org.springframework.util.ReflectionUtils;

/** Reads the private fields of other libraries. */
public final class PrivateFields {
    /**
     * The fields of Spring's classes without which a message could be lost. A key is the end of a class name, because packages differ
     * between versions. {@code Type#field} is a field of another class in the same package.
     */
    private static final Map<String, String> NEEDED = Map.ofEntries(
            entry("AbstractPollingEndpoint", "taskExecutor adviceChain"),
            entry("FileReadingMessageSource", "scanner toBeReceived scanEachPoll"),
            entry("inbound.FileReadingMessageSource", "directoryExpression FileReadingMessageSource$DirFile#file"),
            entry("DefaultDirectoryScanner", "filter"),
            entry("CompositeFileListFilter", "fileFilters"),
            entry("AbstractPersistentAcceptOnceFileListFilter", "store"),
            entry("AbstractInboundFileSynchronizingMessageSource", "fileSource synchronizer"),
            entry("AbstractInboundFileSynchronizer", "filter deleteRemoteFiles"),
            entry("AbstractRemoteFileStreamingMessageSource", "filter"),
            entry("FeedEntryMessageSource", "entries lastTime metadataKey metadataStore"),
            entry("MailReceivingMessageSource", "mailQueue mailReceiver"),
            entry("ImapIdleChannelAdapter", "mailReceiver"),
            entry("AbstractMailReceiver", "maxFetchSize shouldDeleteMessages"),
            entry("ImapMailReceiver", "searchTermStrategy shouldMarkMessagesAsRead"),
            entry("AbstractMqttMessageDrivenChannelAdapter", "clientManager topics"),
            entry("JdbcPollingChannelAdapter", "jdbcOperations"),
            entry("NamedParameterJdbcTemplate", "classicJdbcTemplate"),
            entry("JdbcAccessor", "dataSource"),
            entry("TcpReceivingChannelAdapter", "isClientMode"),
            entry("WebSocketInboundChannelAdapter", "server"),
            entry("QueueChannel", "queue"),
            entry("MessageGroupQueue", "messageGroupStore"),
            entry("PublishSubscribeChannel", "executor"),
            entry("AbstractPollingMessageListenerContainer", "transactionManager"),
            entry(
                    "DefaultStreamMessageListenerContainer",
                    "template subscriptions DefaultStreamMessageListenerContainer$TaskSubscription#task"
                            + " StreamPollTask#readFunction StreamPollTask#listener"));

    private PrivateFields() {}

    /**
     * Returns null if the object has no such field. If safety depends on the field, {@link #check} the object at startup.
     *
     * @param path a field's name, or several with dots between them
     */
    public static @Nullable Object read(@Nullable Object owner, String path) {
        DirectFieldAccessor fields = owner == null ? null : new DirectFieldAccessor(owner);
        return fields != null && fields.isReadableProperty(path) ? fields.getPropertyValue(path) : null;
    }

    /** Whether the field exists and is null. */
    public static boolean isUnset(Object owner, String field) {
        return ReflectionUtils.findField(owner.getClass(), field) != null && read(owner, field) == null;
    }

    /** Throws if the object lacks a field that safety depends on. Also checks the values of those fields. */
    public static void check(@Nullable Object owner) {
        for (Class<?> type = owner == null ? null : owner.getClass(); type != null; type = type.getSuperclass()) {
            for (var known : NEEDED.entrySet()) {
                if (type.getName().startsWith("org.springframework.")
                        && type.getName().endsWith("." + known.getKey())) {
                    for (String field : known.getValue().split(" ", -1)) {
                        require(type, field);
                        Object value = read(owner, field);
                        if (field.equals("fileFilters") && value instanceof Collection<?> members) {
                            members.forEach(PrivateFields::check);
                        }
                        check(value);
                    }
                }
            }
        }
    }

    /** Throws if the class lacks the field. A native image passes, because it hides each field that has no hint. */
    public static void require(Class<?> type, String field) {
        if (!NativeDetector.inNativeImage() && !has(type, field.split("#", 2))) {
            throw untested(type, "the field " + field, "");
        }
    }

    private static boolean has(Class<?> type, String[] path) {
        try {
            Class<?> owner = path.length == 1
                    ? type
                    : Class.forName(type.getPackageName() + "." + path[0], false, type.getClassLoader());
            return ReflectionUtils.findField(owner, path[path.length - 1]) != null;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /** The refusal of a library's version. The alternative is empty, or a further sentence of the remedy. */
    public static LeaseConfigurationException untested(Class<?> type, String missing, String alternative) {
        return new LeaseConfigurationException(
                "This version of " + type.getName() + " lacks " + missing
                        + ". Leasehold needs it to keep a listener's messages safe in a hand-over.",
                "Use the library versions of Spring Boot 3.5 to 4.2 and Spring Cloud GCP 7.4 to 8.0, which are tested,"
                        + " or upgrade Leasehold." + alternative);
    }
}
