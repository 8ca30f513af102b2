package io.leasehold.spring.pubsub.internal.json;

import io.leasehold.internal.Causes;
import io.leasehold.store.LeaseConfigurationException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;

/** Reads JSON with the application's one mapper, unchanged. Refuses a set-up in which it could lose fields or reject good messages. */
public final class JsonReaders {
    private static final boolean JACKSON_2 = isPresent("com.fasterxml.jackson.databind.ObjectMapper");
    private static final boolean JACKSON_3 = isPresent("tools.jackson.databind.ObjectMapper");
    private static final List<String> PREFIXES = List.of("spring.jackson", "spring.jackson2");

    /** A JSON mapper of either version. */
    interface Mapper {
        int version();

        <T> ThrowingFunction<byte[], T> readerFor(Class<T> type);

        /** The reasons why it would reject good messages, each with its remedy. */
        default Map<String, String> problems(Class<?> type, boolean strictByProperty) {
            return Map.of();
        }
    }

    private JsonReaders() {}

    /**
     * Returns the reader of a type.
     *
     * @throws LeaseConfigurationException with all reasons why the container needs a function instead
     */
    public static <T> ThrowingFunction<byte[], T> of(Class<T> type, String container, ApplicationContext context) {
        List<Mapper> beans = Stream.concat(
                        JACKSON_2 ? Jackson2.beans(context) : Stream.empty(),
                        JACKSON_3 ? Jackson3.beans(context) : Stream.empty())
                .toList();
        if (beans.size() > 1) {
            throw refusal(
                    type,
                    container,
                    beans.stream().map(Mapper::version).distinct().count() > 1
                            ? Map.of(
                                    "there are mapper beans of both Jackson 2 and 3",
                                    "Keep the beans of only one version.")
                            : Map.of(
                                    "there are several mapper beans without a primary one, or a primary ObjectMapper competes with a JsonMapper",
                                    "Mark exactly one mapper as @Primary. With Jackson 3, declare it as a JsonMapper, which replaces Spring Boot's."));
        }
        Mapper mapper = beans.isEmpty() ? defaultMapper(type, container) : beans.get(0);
        Binder properties = Binder.get(context.getEnvironment());
        boolean strict = PREFIXES.stream()
                .anyMatch(prefix -> properties
                        .bind(prefix + ".deserialization.fail-on-unknown-properties", Boolean.class)
                        .orElse(false));
        Map<String, String> problems = new LinkedHashMap<>(mapper.problems(type, strict));
        if (beans.isEmpty() && isSet(properties, "spring.jackson")) {
            problems.put(
                    "spring.jackson.* is set, but there is no mapper bean that applies it",
                    "Add spring-boot-starter-jackson, or spring-boot-starter-json on Spring Boot 3.5.");
        }
        if (beans.isEmpty() && isSet(properties, "spring.jackson2")) {
            problems.put(
                    "spring.jackson2.* is set, but there is no mapper bean that applies it",
                    "Move those settings to spring.jackson.*, and add spring-boot-starter-jackson.");
        }
        List<String> ignored = PayloadClasses.annotationsIgnoredBy(mapper.version(), type);
        if (!ignored.isEmpty()) {
            problems.put(
                    "the mapper is of Jackson " + mapper.version() + ", and ignores the other version's "
                            + String.join(", ", ignored),
                    "Add the same annotations from " + PayloadClasses.annotationPackage(mapper.version()) + ".");
        }
        if (!problems.isEmpty()) {
            throw refusal(type, container, problems);
        }
        return mapper.readerFor(type);
    }

    private static boolean isSet(Binder properties, String prefix) {
        return properties
                .bind(prefix, Bindable.mapOf(String.class, Object.class))
                .isBound();
    }

    /** The path at which Jackson has failed, such as {@code lines[].price}, or an empty string. It contains no data. */
    public static String pathIn(Throwable failure) {
        return Causes.of(failure).stream()
                .map(cause -> (JACKSON_2 ? Jackson2.path(cause) : "") + (JACKSON_3 ? Jackson3.path(cause) : ""))
                .filter(path -> !path.isEmpty())
                .findFirst()
                .orElse("")
                .replaceFirst("^\\.", "");
    }

    /** The primary JSON mapper, or else all of them. The mappers for XML and YAML have the same superclass. */
    static <M> Stream<M> candidates(ObjectProvider<M> mappers, Predicate<? super M> readsJson) {
        M primary;
        try {
            primary = mappers.getIfUnique();
        } catch (NoUniqueBeanDefinitionException severalArePrimary) {
            primary = null;
        }
        return primary != null && readsJson.test(primary)
                ? Stream.of(primary)
                : mappers.stream().filter(readsJson);
    }

    private static Mapper defaultMapper(Class<?> type, String container) {
        try {
            return Jackson3.withDefaults();
        } catch (LinkageError e) {
            throw refusal(
                    type,
                    container,
                    Map.of(
                            "there is no mapper bean, and Jackson 3 can't be loaded (" + e + ")",
                            "Add spring-boot-starter-json or a PubSubMessageConverter bean, or use Spring Boot 3.5.13 or later."));
        }
    }

    private static LeaseConfigurationException refusal(Class<?> type, String container, Map<String, String> problems) {
        return new LeaseConfigurationException(
                "The PubSubListenerContainer '" + container + "' can't safely read " + type.getName() + ": "
                        + String.join("; ", problems.keySet()) + ".",
                String.join(" ", problems.values())
                        + " Or replace the class with a function whose mapper fits the messages: message ->"
                        + " mapper.readValue(message.getData().toByteArray(), " + type.getSimpleName() + ".class)");
    }

    private static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, JsonReaders.class.getClassLoader());
    }
}
