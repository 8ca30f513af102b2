package io.leasehold.spring.pubsub.internal.json;

import io.leasehold.internal.Causes;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Restores a final collection or map that has elements in the message, but none in the payload. Jackson 2 fills such a field, and
 * Jackson 3 skips it. The versions differ in other ways too, so only these elements come from Jackson 2.
 *
 * <p>It reads fields, because a getter can have side effects. It goes no deeper than the message, because a payload can be cyclic.
 */
final class LostElements {
    // Applications configure this logger by its released name.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.pubsub.LostElements");

    private LostElements() {}

    /** Calls the second reader only if the first has lost elements. */
    static <T> ThrowingFunction<byte[], T> recovering(
            ThrowingFunction<byte[], T> first, ThrowingFunction<byte[], T> second, ObjectMapper mapper) {
        return json -> {
            T payload = first.apply(json);
            try {
                restore(mapper.readTree(json), payload, SingletonSupplier.of(() -> second.apply(json)));
            } catch (RuntimeException e) {
                LOG.debug("Jackson 2 can't fill a collection that Jackson 3 has left empty: {}", Causes.rootType(e));
            }
            return payload;
        };
    }

    /** @param other the same place in the second reader's result; it throws if that result has another structure */
    private static void restore(JsonNode sent, @Nullable Object read, Supplier<?> other) {
        if (sent.isEmpty() || read == null) {
            return;
        }
        if (read instanceof Object[] array) {
            restore(sent, Arrays.asList(array), () -> Arrays.asList((Object[]) other.get()));
        } else if (read instanceof List<?> list) {
            // The indexes match only if the class has dropped no element.
            if (list.size() == sent.size()) {
                IntStream.range(0, list.size())
                        .forEach(i -> restore(sent.path(i), list.get(i), () -> ((List<?>) other.get()).get(i)));
            }
        } else if (read instanceof Map<?, ?> map) {
            map.forEach((key, value) -> restore(
                    sent.path(String.valueOf(key)),
                    value,
                    () -> Objects.requireNonNull(((Map<?, ?>) other.get()).get(key))));
        } else {
            sent.properties().stream()
                    .filter(property -> !property.getValue().isEmpty())
                    .forEach(property -> ReflectionUtils.doWithFields(
                            read.getClass(),
                            field -> restoreField(property.getValue(), field, read, other),
                            field -> isProperty(field, property.getKey())));
        }
    }

    private static boolean isProperty(Field field, String name) {
        return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && OtherNaming.isSameName(field.getName(), name)
                && !isConstructorParameter(field)
                && field.trySetAccessible();
    }

    /** Jackson 3 may use that constructor although Jackson 2 doesn't, and it can sort or filter the elements. */
    private static boolean isConstructorParameter(Field field) {
        return !field.getDeclaringClass().isRecord()
                && Stream.of(field.getDeclaringClass().getDeclaredConstructors())
                        .flatMap(constructor -> Stream.of(constructor.getParameters()))
                        .anyMatch(parameter -> parameter.getName().equals(field.getName()));
    }

    /** Fills the existing collection, because it may have a comparator or a view. */
    @SuppressWarnings("unchecked")
    private static void restoreField(JsonNode sent, Field field, Object owner, Supplier<?> otherOwner) {
        Object value = ReflectionUtils.getField(field, owner);
        Supplier<?> other = () -> Objects.requireNonNull(ReflectionUtils.getField(field, otherOwner.get()));
        boolean skipped =
                Modifier.isFinal(field.getModifiers()) && !owner.getClass().isRecord() && ObjectUtils.isEmpty(value);
        if (skipped && value instanceof Collection<?> elements) {
            ((Collection<Object>) elements).addAll((Collection<?>) other.get());
        } else if (skipped && value instanceof Map<?, ?> entries) {
            ((Map<Object, Object>) entries).putAll((Map<?, ?>) other.get());
        } else {
            restore(sent, value, other);
        }
    }
}
