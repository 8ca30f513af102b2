package io.leasehold.spring.internal.listener;

import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.PropertyResolver;

/** What becomes of a message that one instance has received and dropped. */
public enum Delivery {
    /** No other instance gets it. */
    SHARED,
    /** Each instance gets its own copy, or can read the item again. */
    OWN_COPY,
    /** The source is the application's code, or a library that the starter doesn't know. */
    UNKNOWN;

    /** A UUID, Spring Boot's random values, a timestamp, and RabbitMQ's generated names. A date is none. */
    private static final Pattern GENERATED = Pattern.compile(
            "\\p{XDigit}{8}-\\p{XDigit}{4}-|\\p{XDigit}{16}|\\d{9}|(?<!\\d)(?!20)\\d{6}|^(spring|amq)\\.gen-");

    /** A plain word, such as {@code orders}, may be the host name of every instance. */
    private static final Pattern DISTINCT_HOST = Pattern.compile(".*[\\d-].*");

    /** Judges by the name of a queue, a group or a subscription, which may be a URL or a path. */
    public static Delivery of(@Nullable String destination, PropertyResolver environment) {
        String name = destination == null ? "" : destination.substring(destination.lastIndexOf('/') + 1);
        boolean namesHost = Stream.of("HOSTNAME", "COMPUTERNAME")
                .map(variable -> environment.getProperty(variable, ""))
                .anyMatch(host -> DISTINCT_HOST.matcher(host).matches() && name.contains(host));
        return name.isEmpty() || namesHost || GENERATED.matcher(name).find() ? OWN_COPY : SHARED;
    }

    /** For a container with several destinations. Its listener may treat them differently. */
    public static Delivery ofAll(Stream<Delivery> destinations) {
        return destinations.reduce((one, other) -> one == other ? one : UNKNOWN).orElse(UNKNOWN);
    }
}
