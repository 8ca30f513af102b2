package io.leasehold.spring.pubsub;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Detects a final collection or map that has elements in the message, but none in the payload. Jackson 2 fills such a field, and
 * Jackson 3 skips it. The versions differ in other ways too, so all other messages must keep their reader.
 *
 * <p>It reads fields, because a getter can have side effects. It goes no deeper than the message, because a payload can be cyclic.
 */
final class LostElements {
    private LostElements() {}

    /** Takes the result of the second reader only if the first has lost elements, and the second hasn't. */
    static <T> ThrowingFunction<byte[], T> recovering(
            ThrowingFunction<byte[], T> first, ThrowingFunction<byte[], T> second, ObjectMapper mapper) {
        return json -> {
            T payload = first.apply(json);
            try {
                JsonNode sent = mapper.readTree(json);
                if (!areLost(sent, payload)) {
                    return payload;
                }
                T other = second.apply(json);
                return areLost(sent, other) ? payload : other;
            } catch (RuntimeException refused) {
                return payload;
            }
        };
    }

    private static boolean areLost(JsonNode sent, @Nullable Object read) {
        if (sent.isEmpty() || read == null) {
            return false;
        } else if (read instanceof Object[] array) {
            return IntStream.range(0, array.length).anyMatch(i -> areLost(sent.path(i), array[i]));
        } else if (read instanceof Collection<?> elements) {
            return areLost(sent, elements.toArray());
        } else if (read instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .anyMatch(entry -> areLost(sent.path(String.valueOf(entry.getKey())), entry.getValue()));
        }
        return sent.properties().stream()
                .filter(property -> !property.getValue().isEmpty())
                .anyMatch(property -> areLostInField(property.getValue(), read, property.getKey()));
    }

    private static boolean areLostInField(JsonNode sent, Object owner, String name) {
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(
                owner.getClass(),
                fields::add,
                field -> !Modifier.isStatic(field.getModifiers()) && OtherNaming.isSameName(field.getName(), name));
        return fields.stream().filter(Field::trySetAccessible).anyMatch(field -> {
            Object value = ReflectionUtils.getField(field, owner);
            boolean skipped = Modifier.isFinal(field.getModifiers()) && value != null && ObjectUtils.isEmpty(value);
            return skipped || areLost(sent, value);
        });
    }
}
