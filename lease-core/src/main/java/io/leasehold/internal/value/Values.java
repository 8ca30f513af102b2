package io.leasehold.internal.value;

import java.time.DateTimeException;
import java.util.Optional;

/**
 * The text of a typed checkpoint. Only records need Jackson's mapper. Thread-safe.
 *
 * <p>A failed conversion has no cause, because the messages of parsers quote the value.
 */
public final class Values {
    private Values() {}

    /** Checks the type even if there is no text, so that a job fails before it does work that it can't commit. */
    @SuppressWarnings("unchecked") // The cast of long.class would refuse a Long.
    public static <T> Optional<T> read(String key, Optional<String> text, Class<T> type) {
        PlainType plain = PlainType.of(type);
        if (plain != null) {
            try {
                return (Optional<T>) text.map(plain.parser());
            } catch (IllegalArgumentException | DateTimeException e) {
                throw new IllegalStateException(unreadable(key, type) + ": expected " + plain.form());
            }
        }
        RecordMapper mapper = mapperFor(key, type);
        try {
            return text.map(json -> type.cast(mapper.read(json, type)));
        } catch (RecordMapper.MismatchException e) {
            throw new IllegalStateException(unreadable(key, type) + ": " + e.getMessage());
        }
    }

    public static String write(String key, Object value) {
        Class<?> type = value.getClass();
        if (PlainType.of(type) != null) {
            return PlainType.textOf(value);
        }
        try {
            return mapperFor(key, type).write(value);
        } catch (RecordMapper.MismatchException e) {
            throw new IllegalArgumentException(
                    describe(key, type) + " wasn't committed, because it wouldn't read back: " + e.getMessage()
                            + ". Give each field a concrete type that Jackson can write and read");
        }
    }

    private static RecordMapper mapperFor(String key, Class<?> type) {
        if (!type.isRecord()) {
            throw new IllegalArgumentException(
                    describe(key, type) + " must be a String, a number, a boolean, an enum, a UUID, a date or time"
                            + " of java.time, or a record. Wrap it in a record");
        }
        try {
            return RecordMapper.INSTANCE;
        } catch (LinkageError e) {
            throw new IllegalStateException(
                    describe(key, type) + " needs Jackson 3's mapper, which can't be loaded. Use Spring Boot 3.5.13 or"
                            + " later, or put tools.jackson.core:jackson-databind on the class path with the version of"
                            + " com.fasterxml.jackson.core:jackson-annotations that it needs (2.21 for Jackson 3.1)",
                    e);
        }
    }

    private static String unreadable(String key, Class<?> type) {
        return "Checkpoint '" + key + "' can't be read as " + type.getTypeName();
    }

    private static String describe(String key, Class<?> type) {
        return "Checkpoint '" + key + "' of type " + type.getTypeName();
    }
}
