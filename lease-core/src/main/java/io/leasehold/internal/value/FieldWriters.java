package io.leasehold.internal.value;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.io.File;
import java.nio.file.Path;
import java.util.Date;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;

/** Writes the types of the JDK of which Jackson would lose a part. {@link FieldReaders} reads them. */
final class FieldWriters extends ValueSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueSerializer<?> modifySerializer(
            SerializationConfig config, BeanDescription.Supplier description, ValueSerializer<?> jackson) {
        Class<?> type = description.getBeanClass();
        if (type == File.class || Path.class.isAssignableFrom(type)) {
            return new Exact(jackson, Object.class, FieldWriters::relativePath);
        }
        return switch (type.getName()) {
            case "java.sql.Timestamp" -> new Exact(jackson, Date.class, SqlTimes::timestampText);
            case "java.sql.Date" -> new Exact(jackson, type, SqlTimes::dayText);
            case "java.sql.Time" -> new Exact(jackson, type, SqlTimes::timeText);
            default -> jackson;
        };
    }

    /**
     * Whether {@code @JsonFormat} sets the format: a pattern, a numeric shape, or a time zone for a {@code java.sql.Date}.
     * That zone decides which midnight stands for the day.
     */
    static boolean isOwnFormat(JsonFormat.Value format, Class<?> type) {
        return format.hasPattern()
                || format.getShape().isNumeric()
                || (format.hasTimeZone() && type.getName().equals("java.sql.Date"));
    }

    /**
     * Returns the text of a relative path, which Jackson would make absolute. Returns null if Jackson couldn't read the
     * text back: it trims whitespace, and parses a {@code Path} with a colon as a URI.
     */
    private static @Nullable String relativePath(Object path) {
        String text = path.toString();
        boolean readable = !text.isEmpty() && text.equals(text.trim()) && (path instanceof File || !text.contains(":"));
        return readable && !new File(text).isAbsolute() ? text : null;
    }

    private interface Text {
        /** Returns null to leave the value to Jackson. */
        @Nullable
        String of(Object value);
    }

    private static final class Exact extends ValueSerializer<Object> {
        private final ValueSerializer<Object> jackson;
        private final Class<?> fieldType;
        private final Text text;

        @SuppressWarnings("unchecked")
        Exact(ValueSerializer<?> jackson, Class<?> fieldType, Text text) {
            this.jackson = (ValueSerializer<Object>) jackson;
            this.fieldType = fieldType;
            this.text = text;
        }

        /** The declared type selects the reader, so a day in a {@code java.util.Date} stays an instant. */
        @Override
        public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty field) {
            ValueSerializer<?> contextual = jackson.createContextual(context, field);
            if (field != null) {
                JsonFormat.Value format = field.findPropertyFormat(context.getConfig(), fieldType);
                JavaType declared = field.getType();
                while (declared.getContentType() != null) {
                    declared = declared.getContentType();
                }
                boolean wider = declared.hasRawClass(Date.class) && fieldType != Date.class;
                if (isOwnFormat(format, fieldType) || wider) {
                    return contextual;
                }
            }
            return new Exact(contextual, fieldType, text);
        }

        @Override
        public void serialize(Object value, JsonGenerator json, SerializationContext context) {
            String exact = text.of(value);
            if (exact == null) {
                jackson.serialize(value, json, context);
            } else {
                json.writeString(exact);
            }
        }
    }
}
