package io.leasehold.internal.json;

import io.leasehold.internal.json.Json.UnreadableException;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonParser.NumberType;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;

/**
 * A JSON object of strings, longs, booleans and objects, in the order of its fields. Not thread-safe.
 *
 * <p>It uses Jackson's streaming API, because data binding would load about 200 more classes during the first election.
 */
final class Fields {
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .build())
            .build();

    /** Stands for a value that no format uses: null, an array, a fraction or a number beyond a long. */
    private static final Object OTHER = new Object();

    private final Map<String, Object> values = new LinkedHashMap<>();

    /** The entries, sorted by key. */
    static Fields of(Map<String, String> entries) {
        Fields fields = new Fields();
        fields.values.putAll(new TreeMap<>(entries));
        return fields;
    }

    Fields with(String name, String value) {
        return put(name, value);
    }

    Fields with(String name, long value) {
        return put(name, value);
    }

    Fields with(String name, boolean value) {
        return put(name, value);
    }

    Fields with(String name, Map<String, String> entries) {
        return put(name, of(entries));
    }

    private Fields put(String name, Object value) {
        values.put(name, value);
        return this;
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    boolean has(String name, Class<?> type) {
        return type.isInstance(values.get(name));
    }

    <T> T get(String name, Class<T> type) throws UnreadableException {
        Object value = values.getOrDefault(name, OTHER);
        if (!type.isInstance(value)) {
            throw new UnreadableException(name + " is missing or has the wrong type");
        }
        return type.cast(value);
    }

    /** @param problem the message if a value is no string; it can't name the field, which is a key of the state */
    SortedMap<String, String> toEntries(String problem) throws UnreadableException {
        SortedMap<String, String> entries = new TreeMap<>();
        for (Map.Entry<String, Object> field : values.entrySet()) {
            if (!(field.getValue() instanceof String text)) {
                throw new UnreadableException(problem);
            }
            entries.put(field.getKey(), text);
        }
        return entries;
    }

    byte[] toBytes() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
            write(generator, values);
        }
        return bytes.toByteArray();
    }

    static long sizeOf(Map<String, String> entries) {
        ByteCounter counter = new ByteCounter();
        try (JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), counter)) {
            write(generator, entries);
        }
        return counter.bytes;
    }

    private static final class ByteCounter extends OutputStream {
        private long bytes;

        @Override
        public void write(int value) {
            bytes++;
        }

        @Override
        public void write(byte[] values, int offset, int length) {
            bytes += length;
        }
    }

    private static void write(JsonGenerator generator, Map<String, ?> values) {
        generator.writeStartObject();
        for (Map.Entry<String, ?> field : values.entrySet()) {
            generator.writeName(field.getKey());
            switch (field.getValue()) {
                case Fields object -> write(generator, object.values);
                case Long number -> generator.writeNumber(number);
                case Boolean flag -> generator.writeBoolean(flag);
                case null, default -> generator.writeString((String) field.getValue());
            }
        }
        generator.writeEndObject();
    }

    static Fields parse(byte[] contents) throws UnreadableException {
        try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), contents)) {
            if (parser.nextToken() == null || !(readValue(parser) instanceof Fields fields)) {
                throw new UnreadableException("it is not a JSON object");
            }
            if (parser.nextToken() != null) {
                throw new UnreadableException(locate("text after the object", parser.currentTokenLocation()));
            }
            return fields;
        } catch (JacksonException e) {
            // Jackson's own message quotes the contents.
            String kind = e.getClass().getSimpleName();
            throw new UnreadableException(e.getLocation() == null ? kind : locate(kind, e.getLocation()));
        }
    }

    private static String locate(String problem, TokenStreamLocation at) {
        return problem + " in line " + at.getLineNr() + ", column " + at.getColumnNr();
    }

    /** Reads unused values too, because skipping wouldn't check their encoding. The parser limits the depth. */
    private static Object readValue(JsonParser parser) {
        return switch (parser.currentToken()) {
            case VALUE_STRING -> parser.getString();
            case VALUE_NUMBER_INT -> parser.getNumberType() == NumberType.BIG_INTEGER ? OTHER : parser.getLongValue();
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case START_OBJECT -> {
                Fields fields = new Fields();
                while (parser.nextToken() != JsonToken.END_OBJECT) {
                    String name = parser.currentName();
                    parser.nextToken();
                    fields.put(name, readValue(parser));
                }
                yield fields;
            }
            case START_ARRAY -> {
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    readValue(parser);
                }
                yield OTHER;
            }
            default -> OTHER;
        };
    }
}
