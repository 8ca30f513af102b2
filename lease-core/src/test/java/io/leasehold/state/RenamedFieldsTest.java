package io.leasehold.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.util.StdConverter;

/** A renamed field never reads as zero, and no other change of a record is mistaken for one. */
// Only Jackson calls some members of the records.
@SuppressWarnings({"ArrayRecordComponent", "EffectivelyPrivate", "UnusedMethod"})
class RenamedFieldsTest {
    private static final String OLD = "{'page':1,'id':4711}";

    private final LeaderState state = new MapState();

    record Old(int page, long id) {}

    record Cursor(int page, long lastId) {}

    record Box<T>(T value) {}

    static final class Bean {
        private @Nullable Cursor cursor;

        public @Nullable Cursor getCursor() {
            return cursor;
        }

        public void setCursor(Cursor cursor) {
            this.cursor = cursor;
        }
    }

    interface Position {}

    record Offset(int page, long lastId) implements Position {}

    private void commit(String json) {
        state.commit("last", json.replace("?", OLD).replace('\'', '"'));
    }

    @Test
    void theFailureNamesBothFieldsAndTheRemedies() {
        commit(OLD);

        assertThatIllegalStateException()
                .isThrownBy(() -> state.get("last", Cursor.class))
                .withMessage("Checkpoint 'last' can't be read as " + Cursor.class.getName()
                        + ": the stored Cursor lacks the field 'lastId' and has the unknown field 'id'."
                        + " If you have renamed a field, annotate it with @JsonProperty(\"<stored name>\"), which"
                        + " survives a rollback, unlike @JsonAlias. To drop a stored field and add another, see"
                        + " \"Changing a record\" in lease-spring-boot-starter/docs/checkpoints.md")
                .withNoCause();
    }

    static Stream<Arguments> renamed() {
        record Direct(Cursor one) {}
        record Deep(Map<String, List<Optional<Cursor>>> all) {}
        record Several(Cursor[] all) {}
        record Generic(Box<Cursor> box) {}
        record Mutable(Bean bean) {}
        record Refined(@JsonDeserialize(as = Offset.class) Position one) {}
        record Unwrapped(@JsonUnwrapped Cursor cursor) {}
        @JsonIgnoreProperties(ignoreUnknown = true)
        record Lenient(int page, long lastId) {}
        record Checked(int page, Long lastId) {
            Checked {
                requireNonNull(lastId);
            }
        }
        record Filtered(List<Cursor> all) {
            Filtered {
                all = all.stream().filter(cursor -> cursor.lastId() > 0).toList();
            }
        }
        return Stream.of(
                arguments(Direct.class, "{'one':?}"),
                arguments(Deep.class, "{'all':{'secret':[null,{'page':1,'lastId':2},?]}}"),
                arguments(Several.class, "{'all':[?]}"),
                arguments(Generic.class, "{'box':{'value':?}}"),
                arguments(Mutable.class, "{'bean':{'cursor':?}}"),
                arguments(Refined.class, "{'one':?}"),
                arguments(Unwrapped.class, OLD),
                arguments(Lenient.class, OLD),
                arguments(Checked.class, OLD),
                arguments(Filtered.class, "{'all':[?]}"));
    }

    @ParameterizedTest
    @MethodSource("renamed")
    void aRenamedFieldFailsAtAnyDepthWithoutShowingData(Class<?> type, String json) {
        commit(json);

        assertThatIllegalStateException()
                .isThrownBy(() -> state.get("last", type))
                .withMessageContaining("lacks the field 'lastId' and has the unknown field 'id'")
                .withMessageNotContainingAny("secret", "4711")
                .withNoCause();
    }

    @Test
    void theNamesOfAnObjectWithoutAKnownFieldAreNotShownBecauseTheyCanBeData() {
        record Single(long lastId) {}
        record Outer(Single one) {}
        commit("{'one':{'secret':4711}}");

        for (Class<?> type : List.of(Single.class, Outer.class)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> state.get("last", type))
                    .withMessageContainingAll("lacks the field 'lastId' and has only unknown fields", "@JsonProperty")
                    .withMessageNotContainingAny("secret", "4711");
        }
    }

    @Test
    void theRemedySurvivesARollbackAndAnAliasDoesNot() {
        record Named(int page, @JsonProperty("id") long lastId) {}
        record Aliased(int page, @JsonAlias("id") long lastId) {}
        commit(OLD);

        state.commitValue("named", state.get("last", Named.class).orElseThrow());
        state.commitValue("aliased", state.get("last", Aliased.class).orElseThrow());

        assertThat(state.get("named", Old.class)).contains(new Old(1, 4711));
        assertThatIllegalStateException().isThrownBy(() -> state.get("aliased", Old.class));
    }

    static final class CursorReader extends ValueDeserializer<Cursor> {
        @Override
        public Cursor deserialize(JsonParser parser, DeserializationContext context) {
            return new FromOld().convert(context.readValue(parser, Old.class));
        }
    }

    static final class FromOld extends StdConverter<Old, Cursor> {
        @Override
        public Cursor convert(Old old) {
            return new Cursor(old.page(), old.id());
        }
    }

    record Delegating(int page, long lastId) {
        @JsonCreator
        static Delegating of(Map<String, Integer> stored) {
            return new Delegating(stored.getOrDefault("page", 0), stored.getOrDefault("id", 0));
        }
    }

    static Stream<Arguments> changed() {
        record Added(int page, long id, int size) {}
        record Removed(long id) {}
        record Aliased(int page, @JsonAlias("id") long lastId, int size) {}
        record Ignored(@JsonIgnore int page, long id, int size) {}
        record Cached(long id, @JsonIgnore int cached) {}
        record Secret(
                long id,

                @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
                int unstored) {}
        record Derived(long id, int size) {
            public int getPage() {
                return 1;
            }
        }
        record Unwrapped(int page, int size, @JsonUnwrapped Removed rest) {}
        record Open(int page, int size, @JsonAnySetter Map<String, Long> rest) {}
        @JsonIgnoreProperties("page")
        record Replaced(long id, int size) {}
        record ReplacedInside(@JsonIgnoreProperties("id") List<Cursor> all) {}
        record Apart(Added added, Removed removed) {}
        record Read(
                @JsonDeserialize(using = CursorReader.class) Cursor one) {}
        record Converted(
                @JsonDeserialize(contentConverter = FromOld.class)
                List<Cursor> all) {}
        @JsonFormat(with = JsonFormat.Feature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
        record AnyCase(int page, long id) {}
        return Stream.of(
                arguments(OLD, new Added(1, 4711, 0)),
                arguments(OLD, new Removed(4711)),
                arguments(OLD, new Aliased(1, 4711, 0)),
                arguments(OLD, new Ignored(0, 4711, 0)),
                arguments(OLD, new Cached(4711, 0)),
                arguments(OLD, new Secret(4711, 0)),
                arguments(OLD, new Derived(4711, 0)),
                arguments(OLD, new Unwrapped(1, 0, new Removed(4711))),
                arguments(OLD, new Open(1, 0, Map.of("id", 4711L))),
                arguments(OLD, new Replaced(4711, 0)),
                arguments(OLD, new Delegating(1, 4711)),
                arguments("{'all':[?]}", new ReplacedInside(List.of(new Cursor(1, 0)))),
                arguments("{'added':?,'removed':?}", new Apart(new Added(1, 4711, 0), new Removed(4711))),
                arguments("{'one':?}", new Read(new Cursor(1, 4711))),
                arguments("{'all':[?]}", new Converted(List.of(new Cursor(1, 4711)))),
                arguments("{'PAGE':1,'id':4711}", new AnyCase(1, 4711)));
    }

    @ParameterizedTest
    @MethodSource("changed")
    void anyOtherChangeIsRead(String json, Record expected) {
        commit(json);

        assertThat(state.get("last", expected.getClass())).get().isEqualTo(expected);
    }

    record Wrapper(Map<String, Long> offsets) {
        @JsonCreator
        static Wrapper of(Map<String, Long> offsets) {
            return new Wrapper(offsets);
        }

        @JsonValue
        Map<String, Long> toJson() {
            return offsets;
        }
    }

    static Stream<Record> annotated() {
        @JsonInclude(JsonInclude.Include.NON_NULL)
        record Sparse(long id, @Nullable String token) {
            public boolean isFirst() {
                return id == 0;
            }
        }
        record Extra(
                long id,

                @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
                int unstored) {
            @JsonAnyGetter
            Map<String, Integer> extra() {
                return Map.of("version", 2);
            }
        }
        @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
        record Typed(long id, @JsonIgnore int cached) {}
        @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
        record Snake(long lastId, int pageSize) {}
        record Prefixed(
                @JsonUnwrapped(prefix = "a.") Cursor first,
                @JsonUnwrapped(prefix = "b.") Cursor second) {}
        record Wrapped(Wrapper wrapper) {}
        record Tree(JsonNode tree) {}
        return Stream.of(
                new Sparse(1, null),
                new Extra(1, 0),
                new Typed(1, 0),
                new Snake(1, 2),
                new Prefixed(new Cursor(1, 2), new Cursor(3, 4)),
                new Wrapped(new Wrapper(Map.of("a", 1L))),
                new Tree(JsonNodeFactory.instance.objectNode().put("a", 1)));
    }

    @ParameterizedTest
    @MethodSource("annotated")
    void aRecordReadsWhatItHasWritten(Record value) {
        state.commitValue("last", value);

        assertThat(state.get("last", value.getClass())).get().isEqualTo(value);
    }

    /** Jackson can't choose between the setters. */
    @JsonDeserialize(using = TokenReader.class)
    static final class Token {
        public void setId(UUID id) {}

        public void setId(URI id) {}
    }

    static final class TokenReader extends ValueDeserializer<Token> {
        @Override
        public Token deserialize(JsonParser parser, DeserializationContext context) {
            parser.skipChildren();
            return new Token();
        }
    }

    @Test
    void aClassWithItsOwnDeserializerNeedNotBeABean() {
        record Custom(Token token) {}
        commit("{'token':{'a':1}}");

        assertThat(state.get("last", Custom.class)).isPresent();
    }
}
