package io.leasehold.spring.pubsub.internal.json;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;

/** Recognizes a message in another naming strategy than its reader's. A lenient reader would leave its fields null. */
final class OtherNaming {
    private OtherNaming() {}

    /** Whether an unknown field is another spelling of a known one that the message lacks. */
    static boolean explains(String unknown, @Nullable Collection<Object> known, byte[] json) {
        return Stream.ofNullable(known)
                .flatMap(Collection::stream)
                .map(Object::toString)
                .anyMatch(field -> isSameName(field, unknown)
                        && !new String(json, StandardCharsets.UTF_8).contains('"' + field + '"'));
    }

    /** A naming strategy only changes the case and the separators. */
    static boolean isSameName(String one, String other) {
        return letters(one).equalsIgnoreCase(letters(other));
    }

    private static String letters(String name) {
        return name.replace("_", "").replace("-", "").replace(".", "");
    }

    /** Makes a lenient reader of Jackson 3 throw an {@code UnrecognizedPropertyException} for such a message. */
    static <T> ThrowingFunction<byte[], T> refusedBy(ObjectReader reader) {
        if (reader.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)) {
            return reader::readValue;
        }
        ObjectReader strict = reader.with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        return json -> strict.withHandler(new ExtraFields(json)).readValue(json);
    }

    private static final class ExtraFields extends DeserializationProblemHandler {
        private final byte[] json;

        ExtraFields(byte[] json) {
            this.json = json;
        }

        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context,
                JsonParser parser,
                ValueDeserializer<?> reader,
                Object bean,
                String name) {
            parser.skipChildren();
            return !explains(name, reader.getKnownPropertyNames(), json);
        }
    }
}
