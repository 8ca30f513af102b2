package io.leasehold.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

// The records are written as applications write them, and only Jackson calls some of their members.
@SuppressWarnings({"ArrayRecordComponent", "EffectivelyPrivate", "NullAway", "UnusedMethod"})
class TypedCheckpointsTest {
    private static final Instant TIME = Instant.parse("2026-01-02T03:04:05.123456789Z");

    private final LeaderState state = new MapState();

    private record Cursor(long id, Instant time) {}

    private record Page(String token, ChronoUnit unit, LocalDate day) {}

    private record Checked(String token) {
        Checked {
            throw new IllegalArgumentException(token);
        }
    }

    static Stream<Object> plainValues() {
        return Stream.of(
                "\"text\"",
                "",
                Long.MIN_VALUE,
                17,
                (short) 17,
                (byte) 17,
                1.0e-9,
                Double.NEGATIVE_INFINITY,
                1.5f,
                BigInteger.TEN.pow(30),
                new BigDecimal("1.50"),
                TIME,
                Instant.EPOCH,
                Instant.MAX,
                true,
                new UUID(1, 2),
                LocalDate.MIN,
                LocalDateTime.of(2026, 1, 2, 3, 4),
                OffsetDateTime.parse("2026-01-02T03:04+02:00"));
    }

    @ParameterizedTest
    @MethodSource("plainValues")
    void aPlainValueIsStoredAsItsToString(Object value) {
        state.commitValue("last", value);

        assertThat(state.get("last")).contains(value.toString());
        assertThat(state.get("last", value.getClass())).get().isEqualTo(value);
    }

    private enum Phase {
        COPY {
            @Override
            public String toString() {
                return "Copying";
            }
        }
    }

    @Test
    void anEnumIsStoredAsItsName() {
        state.commitValue("phase", Phase.COPY);

        assertThat(state.get("phase")).contains("COPY");
        assertThat(state.get("phase", Phase.class)).contains(Phase.COPY);
    }

    @Test
    void aTimestampKeepsItsMicroseconds() {
        record Row(Timestamp updated, long id) {}
        Row row = new Row(Timestamp.from(Instant.parse("2026-01-02T05:06:07.123456Z")), 17);
        state.commitValue("row", row);

        assertThat(state.get("row")).contains("{\"updated\":\"2026-01-02T05:06:07.123456Z\",\"id\":17}");
        assertThat(state.get("row", Row.class)).contains(row);
    }

    @Test
    void aPrimitiveTypeReadsLikeItsWrapper() {
        state.commit("last", "17");

        assertThat(state.get("last", long.class)).contains(17L);
        assertThat(state.get("last", int.class)).contains(17);
        assertThat(state.get("last", double.class)).contains(17.0);
    }

    @Test
    void aMissingEntryIsEmpty() {
        assertThat(state.get("last", long.class)).isEmpty();
        assertThat(state.get("last", Cursor.class)).isEmpty();
    }

    @Test
    void aRecordIsStoredAsPlainJson() {
        state.commitValue("cursor", new Cursor(17, TIME));
        state.commitValue("page", new Page("a", ChronoUnit.DAYS, LocalDate.of(2026, 1, 2)));

        assertThat(state.get("cursor")).contains("{\"id\":17,\"time\":\"2026-01-02T03:04:05.123456789Z\"}");
        assertThat(state.get("page")).contains("{\"token\":\"a\",\"unit\":\"DAYS\",\"day\":\"2026-01-02\"}");
    }

    static Stream<Record> records() {
        record Empty() {}
        @JsonInclude(JsonInclude.Include.NON_NULL)
        record Sparse(String token) {}
        record Single(long id) {
            public boolean isFirst() {
                return id == 0;
            }
        }
        record Nested(List<Cursor> cursors, Map<Integer, Long> offsets, Optional<String> token, UUID id) {}
        record Exact(BigDecimal amount, double rate, OffsetDateTime offset, ZonedDateTime zoned) {}
        record Binary(byte[] replayId, Set<String> seen) {}
        return Stream.of(
                new Cursor(0, null),
                new Cursor(Long.MAX_VALUE, Instant.MAX),
                new Empty(),
                new Sparse(null),
                new Single(0),
                new Nested(List.of(new Cursor(1, TIME)), Map.of(1, 2L), Optional.of(""), new UUID(1, 2)),
                new Exact(
                        new BigDecimal("0.12345678901234567890"),
                        Double.NaN,
                        OffsetDateTime.parse("2026-01-02T03:04+02:00"),
                        ZonedDateTime.parse("2026-01-02T03:04+01:00[Europe/Paris]")),
                new Binary(new byte[] {1, -1}, new TreeSet<>(Set.of("a", "b", "c")).descendingSet()));
    }

    @ParameterizedTest
    @MethodSource("records")
    void aRecordReadsBack(Record value) {
        state.commitValue("last", value);

        assertThat(state.get("last", value.getClass()).orElseThrow())
                .usingRecursiveComparison()
                .withEqualsForType(Double::equals, Double.class)
                .isEqualTo(value);
    }

    @Test
    void aFieldKeepsOnlyWhatItsJsonHolds() {
        record Lossy(
                Number wide, @JsonFormat(pattern = "HH:mm") LocalTime rounded) {}
        state.commitValue("last", new Lossy(17L, LocalTime.of(1, 2, 3)));

        assertThat(state.get("last", Lossy.class)).contains(new Lossy(17, LocalTime.of(1, 2)));
    }

    @Test
    void aRecordSurvivesAnAddedOrRemovedField() {
        record Fewer(Instant time) {}
        record More(long id, Instant time, int page, boolean done, String token, Long limit, Instant since) {}
        state.commitValue("last", new Cursor(17, TIME));

        assertThat(state.get("last", Fewer.class)).contains(new Fewer(TIME));
        assertThat(state.get("last", More.class)).contains(new More(17, TIME, 0, false, null, null, null));
    }

    @Test
    void anAnnotationKeepsTheValueOfARenamedField() {
        record Aliased(@JsonAlias("id") long number) {}
        record Named(@JsonProperty("id") long number) {}
        state.commitValue("last", new Cursor(17, TIME));

        assertThat(state.get("last", Aliased.class)).contains(new Aliased(17));
        assertThat(state.get("last", Named.class)).contains(new Named(17));
    }

    static Stream<Arguments> unreadable() {
        return Stream.of(
                        texts(long.class, "", "null", "1.5", "1e3", "17 secret", "\"17\"", "9223372036854775808"),
                        texts(Integer.class, "2147483648"),
                        texts(Double.class, "", "1e999", "1.5d"),
                        texts(Instant.class, "", "null", "1767323045", "2026-01-02", "secret"),
                        texts(Cursor.class, "", "null", "17", "secret", "\"secret\"", "[]", "{}", "{\"secret\":1}"),
                        texts(Cursor.class, "{\"id\":1", "{\"id\":1} secret", "{\"id\":1}{}", "{\"id\":1,\"id\":2}"),
                        fields(Cursor.class, "id", "null", "1.5", "\"\"", "\"secret\"", "9223372036854775808"),
                        fields(Cursor.class, "time", "1767323045", "\"1767323045\"", "\"\"", "\"secret\"", "{}"),
                        fields(Page.class, "token", "1.5", "true", "[]"),
                        fields(Page.class, "unit", "1", "\"\"", "\"secret\""),
                        fields(Page.class, "day", "1", "\"\""),
                        fields(Checked.class, "token", "\"secret\""))
                .flatMap(cases -> cases);
    }

    private static Stream<Arguments> texts(Class<?> type, String... texts) {
        return Stream.of(texts).map(text -> arguments(type, text));
    }

    private static Stream<Arguments> fields(Class<?> type, String field, String... values) {
        return Stream.of(values).map(value -> arguments(type, "{\"" + field + "\":" + value + "}"));
    }

    @ParameterizedTest
    @MethodSource("unreadable")
    void anUnreadableValueFailsWithItsKeyAndTypeButNotItsText(Class<?> type, String text) {
        state.commit("last", text);

        assertThatIllegalStateException()
                .as(text)
                .isThrownBy(() -> state.get("last", type))
                .withMessageStartingWith("Checkpoint 'last' can't be read as " + type.getName())
                .withMessageNotContaining("secret")
                .withNoCause();
    }

    @Test
    void theFailureNamesTheField() {
        state.commit("last", "{\"id\":1,\"time\":2}");

        assertThatIllegalStateException()
                .isThrownBy(() -> state.get("last", Cursor.class))
                .withMessageEndingWith("in the field 'time'");
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    private interface Position {}

    private record Offset(long id) implements Position {}

    private record Polymorphic(Position position) {}

    @Test
    void theStoredTextNeverSelectsASubtype() {
        state.commitValue("offset", new Offset(1));
        state.commit("last", "{\"position\":{\"@class\":\"" + Offset.class.getName() + "\",\"id\":1}}");

        assertThat(state.get("offset")).contains("{\"id\":1}");
        assertThatIllegalStateException().isThrownBy(() -> state.get("last", Polymorphic.class));
    }

    /** Has no setter that Jackson could call. */
    static final class Counter {
        private long count;

        Counter increment() {
            count++;
            return this;
        }

        public long getTotal() {
            return count;
        }
    }

    static Stream<Object> unwritable() {
        record Generic<T>(T value) {}
        record Untyped(Map<String, Object> values) {}
        record Opaque(Runnable task) {}
        record Lossy(Counter counter) {}
        return Stream.of(
                Optional.of("secret"),
                List.of("secret"),
                new Polymorphic(new Offset(1)),
                new Generic<>(TIME),
                new Untyped(Map.of("secret", 1L)),
                new Opaque(() -> {}),
                new Lossy(new Counter().increment()));
    }

    @ParameterizedTest
    @MethodSource("unwritable")
    void aValueThatWouldNotReadBackIsNotCommitted(Object value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> state.commitValue("last", value))
                .withMessageContainingAll("'last'", value.getClass().getName())
                .withMessageNotContaining("secret")
                .withNoCause();
        assertThat(state.entries()).isEmpty();
    }

    @Test
    void anUnsupportedTypeFailsBeforeThereIsAnEntry() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> state.get("last", List.class))
                .withMessageContainingAll("'last'", "java.util.List", "Wrap it in a record");
    }

    /** A further overload of {@code commit} would make one of these calls ambiguous. */
    @Test
    void callsWithNullMatchersAndMethodReferencesStillCompile() {
        BiConsumer<String, String> commit = state::commit;
        commit.accept("a", "1");
        state.commit("b", matcher("2"));
        state.commit(matcher(Map.of("c", "3")), Set.of("a"));

        assertThatNullPointerException().isThrownBy(() -> state.commit("d", null));
        assertThat(state.entries()).isEqualTo(Map.of("b", "2", "c", "3"));
    }

    /** Has the result type of Mockito's {@code any()}. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T> T matcher(Object value) {
        return (T) value;
    }
}
