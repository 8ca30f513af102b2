package io.leasehold.spring.pubsub;

import java.util.stream.IntStream;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Recognizes a collection or a map that has elements in the message, but none in the payload. Unlike Jackson 2, Jackson 3 skips one
 * that has only a getter. The versions differ in other ways too, so a message that was read whole must keep its reader.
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
                if (!areLost(sent, mapper.valueToTree(payload))) {
                    return payload;
                }
                T other = second.apply(json);
                return areLost(sent, mapper.valueToTree(other)) ? payload : other;
            } catch (RuntimeException | StackOverflowError incomparable) {
                // A payload needn't be writable, and can refer to itself.
                return payload;
            }
        };
    }

    private static boolean areLost(JsonNode sent, JsonNode read) {
        if (sent.isEmpty() || sent.getNodeType() != read.getNodeType()) {
            return false;
        } else if (read.isEmpty()) {
            return true;
        }
        return sent.isArray()
                ? IntStream.range(0, sent.size()).anyMatch(i -> areLost(sent.path(i), read.path(i)))
                : sent.propertyNames().stream().anyMatch(name -> areLost(sent.path(name), read.path(name)));
    }
}
