package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.leasehold.internal.Causes;
import io.leasehold.internal.value.JsonMismatch;
import io.leasehold.store.LeaseConfigurationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/**
 * Finds the application's mapper, which can be of Jackson 2 or 3. The rules are frozen, because applications rely on each of them.
 * For any other set-up, the application passes a function to the container.
 */
public final class JsonReaders {
    // Applications configure this logger by its released name.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.pubsub.JsonReaders");
    private static final boolean JACKSON_2 =
            ClassUtils.isPresent("com.fasterxml.jackson.databind.ObjectMapper", JsonReaders.class.getClassLoader());

    private static final String DEFAULT_NAMING = "LowerCamelCaseStrategy";
    private static final String REMEDY = "To choose the mapper, use new PubSubListenerContainer(template, subscription,"
            + " message -> mapper.readValue(message.getData().toByteArray(), type), handler)";

    private JsonReaders() {}

    /**
     * Jackson 3 comes first: Spring Boot 4 prefers it, and on 3.5 only the application can have defined its bean. But each
     * version ignores the other's annotations, such as {@code @JsonNaming}, so those decide if they affect reading.
     */
    public static <T> ThrowingFunction<byte[], T> of(Class<T> type, ListableBeanFactory beans) {
        TypeAnnotations annotations = TypeAnnotations.ofMembers(type);
        boolean annotatedFor3 = !annotations.forReading(3).isEmpty();
        boolean annotatedFor2 = !annotations.forReading(2).isEmpty();

        List<ObjectMapper> mappers = ofJackson3(beans);
        List<?> older = mappers.isEmpty() || annotations.containAnyOf(2) ? ofJackson2(beans) : List.of();
        // Annotated for   | Beans of Jackson 2 only | Beans of both | No bean of Jackson 2
        // Jackson 2 only  | true                    | true          | false
        // Both or neither | true                    | false         | false
        // Jackson 3 only  | false                   | false         | false
        boolean usesOlder = !older.isEmpty() && (annotatedFor2 == annotatedFor3 ? mappers.isEmpty() : annotatedFor2);
        List<?> chosen = usesOlder ? older : mappers;
        if (chosen.size() != 1) {
            logDefaultMapper(type, !chosen.isEmpty(), beans);
            return ofDefaultMapper(type);
        }
        if (!usesOlder && !annotatedFor3 && older.size() == 1) {
            return withEither(
                    mappers.get(0), older.get(0), type, annotations.contain(JsonIgnoreProperties.class), beans);
        }
        int version = usesOlder ? 2 : 3;
        LOG.info(
                "The bean '{}' of Jackson {} reads Pub/Sub messages as {}",
                nameOf(chosen.get(0), beans),
                version,
                type.getName());
        warnOfIgnoredSettings(type, version, namingOf(chosen.get(0), version), beans);
        return usesOlder
                ? Jackson2.reader(older.get(0), type, isStrict(beans), annotatedFor2)
                : mappers.get(0).readerFor(type)::readValue;
    }

    private static void logDefaultMapper(Class<?> type, boolean severalBeans, ListableBeanFactory beans) {
        if (severalBeans) {
            LOG.warn(
                    "A default mapper reads Pub/Sub messages as {}, because there are several mapper beans. Mark one as @Primary. {}",
                    type.getName(),
                    REMEDY);
        } else if (property(beans, "spring.jackson", Bindable.mapOf(String.class, Object.class))
                .isBound()) {
            LOG.warn(
                    "A default mapper reads Pub/Sub messages as {}, and ignores spring.jackson.*, because there is no mapper bean"
                            + " for this type. Add spring-boot-starter-json, or define a JsonMapper bean. {}",
                    type.getName(),
                    REMEDY);
        } else {
            LOG.info("A default mapper of Jackson 3 reads Pub/Sub messages as {}", type.getName());
            warnOfIgnoredSettings(type, 3, DEFAULT_NAMING, beans);
        }
    }

    /** Warns if the reader ignores annotations or a naming strategy of the other Jackson version. */
    private static void warnOfIgnoredSettings(Class<?> type, int version, String naming, ListableBeanFactory beans) {
        int other = version == 2 ? 3 : 2;
        List<String> ignored = new ArrayList<>();
        try {
            TypeAnnotations annotations = TypeAnnotations.all(type);
            Set<String> applied = annotations.forReading(version);
            annotations.forReading(other).stream()
                    .filter(name -> !applied.contains(name))
                    .forEach(name -> ignored.add("Jackson " + other + "'s @" + name));
            for (Object mapper : other == 2 ? ofJackson2(beans) : ofJackson3(beans)) {
                if (!applied.contains("JsonNaming")
                        && !List.of(DEFAULT_NAMING, naming).contains(namingOf(mapper, other))) {
                    ignored.add("the naming strategy of the bean '" + nameOf(mapper, beans) + "'");
                }
            }
        } catch (BeansException | LinkageError e) {
            // An unused mapper or a missing class must not fail the start.
            LOG.debug("Can't check the settings of Jackson {} for {}", other, type.getName(), e);
        }
        if (!ignored.isEmpty()) {
            LOG.warn(
                    "Jackson {} reads Pub/Sub messages as {}, and ignores {}. Fields can be null or wrong without an error. {}",
                    version,
                    type.getName(),
                    String.join(" and ", ignored),
                    REMEDY);
        }
    }

    /** Both versions give their strategies the same class names. */
    private static String namingOf(Object mapper, int version) {
        Object strategy = version == 2
                ? Jackson2.namingStrategy(mapper)
                : ((ObjectMapper) mapper).deserializationConfig().getPropertyNamingStrategy();
        return strategy == null ? DEFAULT_NAMING : strategy.getClass().getSimpleName();
    }

    /**
     * Reads with the Jackson 2 mapper, and with the Jackson 3 mapper if that fails. Jackson 2 comes first, because the type may
     * depend on its settings, and Jackson 3 would then misread it without an error.
     *
     * @param ignoresFields whether the type ignores unknown fields. Jackson 2 then wouldn't fail on names in another style, so
     *     Jackson 3 comes first if only its mapper has a naming strategy
     */
    private static <T> ThrowingFunction<byte[], T> withEither(
            ObjectMapper newer, Object older, Class<T> type, boolean ignoresFields, ListableBeanFactory beans) {
        ObjectReader reader = newer.readerFor(type);
        boolean olderHasNaming = Jackson2.namingStrategy(older) != null;
        boolean onlyNewerHasNaming = !olderHasNaming && reader.getConfig().getPropertyNamingStrategy() != null;
        boolean newerFirst = onlyNewerHasNaming && ignoresFields;
        LOG.warn(
                "The bean '{}' of Jackson {} reads Pub/Sub messages as {}, and '{}' reads those that it refuses."
                        + " Each ignores the other's settings, so fields can be null or wrong without an error. {}",
                nameOf(newerFirst ? newer : older, beans),
                newerFirst ? 3 : 2,
                type.getName(),
                nameOf(newerFirst ? older : newer, beans),
                REMEDY);
        boolean strict = isStrict(beans) || reader.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        ThrowingFunction<byte[], T> newerReader =
                olderHasNaming || onlyNewerHasNaming ? OtherNaming.refusedBy(reader) : reader::readValue;
        ThrowingFunction<byte[], T> olderReader = Jackson2.reader(older, type, strict, false);
        ThrowingFunction<byte[], T> newerThenOlder =
                orElse(LostElements.recovering(newerReader, olderReader, newer), olderReader);
        if (newerFirst) {
            return newerThenOlder;
        }
        ThrowingFunction<byte[], T> olderWithoutFallbacks =
                Jackson2.readerWithoutFallbacks(older, type, strict || onlyNewerHasNaming);
        return json -> {
            try {
                return olderWithoutFallbacks.apply(json);
            } catch (RuntimeException refused) {
                return newerThenOlder.apply(json);
            }
        };
    }

    /** If both readers refuse a message, it throws the failure of the first. */
    private static <T> ThrowingFunction<byte[], T> orElse(
            ThrowingFunction<byte[], T> first, ThrowingFunction<byte[], T> second) {
        return json -> {
            try {
                return first.apply(json);
            } catch (JacksonException failure) {
                try {
                    return second.apply(json);
                } catch (RuntimeException alsoRefused) {
                    throw failure;
                }
            }
        };
    }

    private static String nameOf(Object mapper, ListableBeanFactory beans) {
        return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, mapper.getClass()))
                .filter(each -> mapper.equals(beans.getBean(each)))
                .findFirst()
                .orElse(mapper.getClass().getName());
    }

    private static boolean isStrict(BeanFactory beans) {
        return Stream.of("spring.jackson", "spring.jackson2")
                .map(prefix -> prefix + ".deserialization.fail-on-unknown-properties")
                .anyMatch(
                        key -> property(beans, key, Bindable.of(Boolean.class)).orElse(false));
    }

    /** Also finds the failure of a converter that uses Jackson. */
    public static Optional<JsonMismatch> mismatchIn(Throwable failure) {
        return Causes.of(failure).stream()
                .flatMap(cause -> mismatch(cause).stream())
                .findFirst();
    }

    private static Optional<JsonMismatch> mismatch(Throwable cause) {
        return JsonMismatch.ofJackson3(cause).or(() -> JACKSON_2 ? Jackson2.mismatch(cause) : Optional.empty());
    }

    private static List<?> ofJackson2(BeanFactory beans) {
        return JACKSON_2 ? candidates(beans, Jackson2.MAPPER, Jackson2::readsJson) : List.of();
    }

    private static List<ObjectMapper> ofJackson3(BeanFactory beans) {
        JsonMapper unique = beans.getBeanProvider(JsonMapper.class).getIfUnique();
        return unique != null
                ? List.of(unique)
                : candidates(
                        beans,
                        ObjectMapper.class,
                        mapper -> "JSON".equals(mapper.tokenStreamFactory().getFormatName()));
    }

    /** The mappers for XML and YAML are subclasses of the one for JSON. */
    private static <M> List<M> candidates(BeanFactory beans, Class<M> type, Predicate<? super M> readsJson) {
        ObjectProvider<M> mappers = beans.getBeanProvider(type);
        M primary = mappers.getIfUnique();
        return primary != null && readsJson.test(primary)
                ? List.of(primary)
                : mappers.stream().filter(readsJson).toList();
    }

    private static <T> ThrowingFunction<byte[], T> ofDefaultMapper(Class<T> type) {
        try {
            return new JsonMapper().readerFor(type)::readValue;
        } catch (LinkageError e) {
            throw new LeaseConfigurationException(
                    "Pub/Sub messages can't be read as " + type.getName() + ", because Jackson 3 can't be loaded: " + e
                            + ".",
                    "Define a Jackson 2 ObjectMapper bean or a PubSubMessageConverter bean, or use Spring Boot 3.5.13 or later.");
        }
    }

    private static <V> BindResult<V> property(BeanFactory beans, String name, Bindable<V> type) {
        Environment environment = beans.getBeanProvider(Environment.class).getIfUnique();
        return (environment == null ? new Binder() : Binder.get(environment)).bind(name, type);
    }
}
