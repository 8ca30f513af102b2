package io.leasehold.spring.autoconfigure;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.util.ClassUtils;

/** The keys below {@code lease}, derived from the properties classes. */
final class PropertyKeys {
    static final ConfigurationPropertyName ROOT = name("lease");
    static final ConfigurationPropertyName LEASES = name("lease.leases");

    /** The keys of a named lease, relative to {@code lease.leases.<name>}. */
    private static final List<String> OF_LEASE =
            keys("", LeaseProperties.Named.class).toList();

    /** All other keys. */
    static final List<String> GLOBAL = globalKeys();

    private static final int MAX_COMPARED_LENGTH = 300;

    /** A key that differs more has another meaning, so its value could do harm there. */
    private static final int MAX_TYPOS = 4;

    private static final int LONG_KEY = "leaselisteners".length();

    private PropertyKeys() {}

    /** Returns the properties classes, whose fields define the keys. */
    static List<Class<?>> types() {
        List<Class<?>> types = new ArrayList<>(List.of(
                LeaseProperties.class,
                LeaseRedisProperties.class,
                LeaseKubernetesProperties.class,
                LeaseS3Properties.class,
                LeaseMongoProperties.class));
        if (hasJdbcKeys()) {
            types.add(LeaseJdbcProperties.class);
        }
        return types;
    }

    private static List<String> globalKeys() {
        Stream<String> bound = types().stream()
                .flatMap(type ->
                        keys(type.getAnnotation(ConfigurationProperties.class).value() + ".", type));
        return Stream.concat(bound, Stream.of(StoreCheck.FLAG)).toList();
    }

    /** The JDBC properties can't be inspected without this optional dependency. */
    static boolean hasJdbcKeys() {
        return ClassUtils.isPresent(
                "org.springframework.boot.sql.init.DatabaseInitializationMode", PropertyKeys.class.getClassLoader());
    }

    private static Stream<String> keys(String prefix, Class<?> type) {
        return Stream.of(type.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .flatMap(field -> {
                    String key = prefix + DataObjectPropertyName.toDashedForm(field.getName());
                    return field.getType().isRecord() ? keys(key + ".", field.getType()) : Stream.of(key);
                });
    }

    static ConfigurationPropertyName name(String key) {
        return ConfigurationPropertyName.adapt(key, '.');
    }

    /** Formats a range of the name's elements in their original spelling, with their dots or brackets. */
    static String elements(ConfigurationPropertyName name, int from, int to) {
        StringBuilder text = new StringBuilder();
        for (int i = from; i < to; i++) {
            String element = name.getElement(i, Form.ORIGINAL);
            text.append(name.chop(i + 1).isLastElementIndexed() ? "[" + element + "]" : "." + element);
        }
        return text.toString();
    }

    /** The key as it was written. */
    static String text(ConfigurationPropertyName name) {
        return ROOT + elements(name, 1, name.getNumberOfElements());
    }

    /** Removes the index from the key of a list's element. */
    static ConfigurationPropertyName withoutIndex(ConfigurationPropertyName name) {
        return name.isNumericIndex(name.getNumberOfElements() - 1) ? name.getParent() : name;
    }

    /** Normalizes a key to lower case without separators. */
    static String uniform(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[-_.\\[\\]\\s]", "");
    }

    /** Returns the valid keys at the name's level: the keys of its named lease, or else the global keys. */
    static List<String> candidates(ConfigurationPropertyName name) {
        return LEASES.isAncestorOf(name) ? ofLease(text(name.chop(3))) : GLOBAL;
    }

    private static List<String> ofLease(String prefix) {
        return OF_LEASE.stream().map(key -> prefix + "." + key).toList();
    }

    /** The known key that was probably meant, if any. A correct key on the wrong level is preferred to a similar one. */
    static Optional<String> nearest(ConfigurationPropertyName unknown) {
        return nearest(unknown, (key, written) -> editDistance(key, written) <= MAX_TYPOS);
    }

    /** Like {@link #nearest}, but only for a slip of the finger. A short key resembles too many other words. */
    static Optional<String> nearMiss(ConfigurationPropertyName unknown) {
        return nearest(unknown, (key, written) -> {
            boolean hasSameLetters = Arrays.equals(
                    key.chars().sorted().toArray(), written.chars().sorted().toArray());
            return editDistance(key, written) <= (hasSameLetters || key.length() >= LONG_KEY ? 2 : 1);
        });
    }

    private static Optional<String> nearest(ConfigurationPropertyName unknown, BiPredicate<String, String> isNear) {
        int size = unknown.getNumberOfElements();
        String written = uniform(text(unknown));
        List<String> candidates = new ArrayList<>(candidates(unknown));
        Optional<String> misplaced;
        if (LEASES.isAncestorOf(unknown)) {
            for (int end = 4; end < size; end++) {
                candidates.addAll(
                        ofLease(LEASES + "[" + elements(unknown, 2, end).substring(1) + "]"));
            }
            misplaced = GLOBAL.stream()
                    .filter(key -> name(key).subName(1).equals(unknown.subName(3)))
                    .findFirst();
        } else {
            misplaced = Stream.concat(GLOBAL.stream(), ofLease(LEASES + ".<name>").stream())
                    .filter(key -> key.endsWith(elements(unknown, 1, size)))
                    .findFirst();
        }
        ToIntFunction<String> distance = key -> editDistance(uniform(key), written);
        return misplaced.or(() -> candidates.stream()
                .filter(key -> isNear.test(uniform(key), written))
                .min(Comparator.comparingInt(distance)));
    }

    private static int editDistance(String a, String b) {
        int[] row = IntStream.rangeClosed(0, Math.min(b.length(), MAX_COMPARED_LENGTH))
                .toArray();
        for (int i = 0; i < Math.min(a.length(), MAX_COMPARED_LENGTH); i++) {
            int[] previous = row.clone();
            row[0] = i + 1;
            for (int j = 1; j < row.length; j++) {
                int substitution = previous[j - 1] + (a.charAt(i) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(substitution, Math.min(previous[j], row[j - 1]) + 1);
            }
        }
        return row[row.length - 1];
    }
}
