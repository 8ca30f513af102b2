package io.leasehold.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A checkpoint that an operator has typed is read if it has only one meaning. */
class EditedCheckpointsTest {
    private final LeaderState state = new MapState();

    record Cursor(long id, Instant time) {}

    record Times(Instant instant, OffsetDateTime offset, ZonedDateTime zoned, Timestamp timestamp) {}

    record Scalars(long id, Long limit, BigDecimal sum, boolean done, String token, LocalDateTime local) {}

    record Nested(List<Cursor> list, Map<String, Cursor> map, Optional<DayOfWeek> day) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-01-02 03:04:00Z",
                "2026-01-02T04:04:00+0100",
                "2026-01-02 04:04:00.000000+01",
                "2026-01-01 23:34:00 -0330",
                "2026-01-02 03:04:00,0 UTC",
                " 2026-01-02t03:04z "
            })
    void aTimeWithAnOffsetIsRead(String text) {
        state.commit("plain", text);
        commit("{'instant':'?','offset':'?','zoned':'?','timestamp':'?'}".replace("?", text));

        Times times = state.get("last", Times.class).orElseThrow();
        assertThat(List.of(
                        state.get("plain", Instant.class).orElseThrow(),
                        state.get("plain", OffsetDateTime.class).orElseThrow().toInstant(),
                        times.instant(),
                        times.offset().toInstant(),
                        times.zoned().toInstant(),
                        times.timestamp().toInstant()))
                .containsOnly(Instant.parse("2026-01-02T03:04:00Z"));
    }

    @Test
    void quotesAndSpacesDoNotMatter() {
        state.commit("plain", " 17\n");
        commit("{'id':'17','limit':'-1','sum':'1.50','done':'true','token':18,'local':'2026-01-02 03:04'}");

        assertThat(state.get("plain", long.class)).contains(17L);
        assertThat(state.get("last", Scalars.class))
                .contains(new Scalars(17, -1L, new BigDecimal("1.50"), true, "18", LocalDateTime.of(2026, 1, 2, 3, 4)));
    }

    static Stream<Arguments> unclear() {
        return Stream.of(
                arguments(Instant.class, "2026-01-02 03:04:05", "a time with an offset, such as 2000-12-31T23:59:59Z"),
                arguments(boolean.class, "yes", "true or false"),
                arguments(UUID.class, "123e4567-e89b-12d3-a456-4266", "a UUID of 36 characters"),
                arguments(LocalDate.class, "01/02/2026", "a date, such as 2000-12-31"));
    }

    @ParameterizedTest
    @MethodSource("unclear")
    void anyOtherPlainTextFailsWithItsForm(Class<?> type, String text, String form) {
        commit(text);

        assertThatIllegalStateException()
                .isThrownBy(() -> state.get("last", type))
                .withMessage("Checkpoint 'last' can't be read as " + type.getName() + ": expected " + form)
                .withNoCause();
    }

    static Stream<Arguments> unclearRecords() {
        record Open(long id, @JsonAnySetter Map<String, Long> rest) {}
        return Stream.of(
                arguments(Cursor.class, "{id:1}", ""),
                arguments(Cursor.class, "17", ""),
                arguments(Cursor.class, "{'time':'2026-01-02 03:04:05'}", "time"),
                arguments(Times.class, "{'timestamp':'2026-01-02 03:04:05'}", "timestamp"),
                arguments(Times.class, "{'timestamp':'2026-02-30 03:04:05Z'}", "timestamp"),
                arguments(Scalars.class, "{'local':'2026-01-02 03:04Z'}", "local"),
                arguments(Scalars.class, "{'id':'1.5'}", "id"),
                arguments(Scalars.class, "{'id':'null'}", "id"),
                arguments(Scalars.class, "{'id':' '}", "id"),
                arguments(Scalars.class, "{'limit':''}", "limit"),
                arguments(Scalars.class, "{'limit':'null'}", "limit"),
                arguments(Nested.class, "{'list':[{'time':1}]}", "list[].time"),
                arguments(Nested.class, "{'map':{'secret':{'id':true}}}", "map.*.id"),
                arguments(Nested.class, "{'day':'secret'}", "day"),
                arguments(Open.class, "{'id':1,'secret':true}", "*"));
    }

    @ParameterizedTest
    @MethodSource("unclearRecords")
    void anyOtherRecordFailsWithThePathOfTheFieldButNoData(Class<?> type, String text, String path) {
        commit(text);

        assertThatIllegalStateException()
                .isThrownBy(() -> state.get("last", type))
                .withMessageMatching(Pattern.quote("Checkpoint 'last' can't be read as " + type.getName())
                        + ": \\w+Exception" + Pattern.quote(path.isEmpty() ? "" : " in the field '" + path + "'"))
                .withNoCause();
    }

    private void commit(String json) {
        state.commit("last", json.replace('\'', '"'));
    }
}
