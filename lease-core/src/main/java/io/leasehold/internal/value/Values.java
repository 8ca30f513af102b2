package io.leasehold.internal.value;

import java.lang.invoke.MethodType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The text of a typed checkpoint. Only records need Jackson's mapper. Thread-safe.
 *
 * <p>A failed conversion has no cause, because the messages of parsers quote the value.
 */
public final class Values {
    /** These types are stored as their {@code toString()}, so that code that converts them by hand can share a key. */
    private static final Map<Class<?>, Function<String, ?>> PARSERS = Map.of(
            String.class, text -> text,
            Long.class, Long::valueOf,
            Integer.class, Integer::valueOf,
            Short.class, Short::valueOf,
            Byte.class, Byte::valueOf,
            Double.class, text -> requireExact(text, Double.valueOf(text)),
            Float.class, text -> requireExact(text, Float.valueOf(text)),
            BigInteger.class, BigInteger::new,
            BigDecimal.class, BigDecimal::new,
            Instant.class, Instant::parse);

    private Values() {}

    /** Checks the type even if there is no text, so that a job fails before it does work that it can't commit. */
    @SuppressWarnings("unchecked") // The cast of long.class would refuse a Long.
    public static <T> Optional<T> read(String key, Optional<String> text, Class<T> type) {
        Function<String, ?> parser =
                PARSERS.get(MethodType.methodType(type).wrap().returnType());
        if (parser == null) {
            RecordMapper mapper = mapperFor(key, type);
            parser = json -> mapper.read(json, type);
        }
        try {
            return (Optional<T>) text.map(parser);
        } catch (NumberFormatException | DateTimeException e) {
            throw new IllegalStateException(unreadable(key, type));
        } catch (RecordMapper.MismatchException e) {
            throw new IllegalStateException(unreadable(key, type) + ": " + e.getMessage());
        }
    }

    public static String write(String key, Object value) {
        Class<?> type = value.getClass();
        if (PARSERS.containsKey(type)) {
            return value.toString();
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
                    describe(key, type) + " must be a String, a number, an Instant or a record. Wrap it in a record");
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

    /** The JDK's parser ignores a suffix such as {@code d}, and turns an overflow into infinity. */
    private static Number requireExact(String text, Number parsed) {
        boolean decimal = text.matches("[-+.\\deE]+") && Double.isFinite(parsed.doubleValue());
        if (!decimal && !text.equals(parsed.toString())) {
            throw new NumberFormatException();
        }
        return parsed;
    }

    private static String unreadable(String key, Class<?> type) {
        return "Checkpoint '" + key + "' can't be read as " + type.getTypeName();
    }

    private static String describe(String key, Class<?> type) {
        return "Checkpoint '" + key + "' of type " + type.getTypeName();
    }
}
