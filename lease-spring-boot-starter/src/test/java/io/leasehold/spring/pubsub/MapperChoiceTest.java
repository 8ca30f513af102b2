package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.Mockito.mock;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.pubsub.internal.json.JsonReaders;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Month;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.OverridingClassLoader;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.util.ReflectionTestUtils;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** A message is read whole or refused, whatever the application has declared its mapper beans for. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class MapperChoiceTest {
    private static final Instant TIME = Instant.parse("2030-06-01T02:00:00.123456789Z");
    private static final String CAMEL = "{'customerName':'A','placedAt':'" + TIME + "'}";
    private static final String SNAKE = "{'customer_name':'A','placed_at':'" + TIME + "'}";
    private static final String EXTRA = "{'new':{'a':[1]},'customerName':'A'}";
    private static final String JACKSON_2 = JsonReaders.class.getPackageName() + ".Jackson2";
    private static final String OTHER_NAMING = JsonReaders.class.getPackageName() + ".OtherNaming";

    record Simple(String customerName) {}

    record Order(String customerName, Instant placedAt) {}

    record Dated(Instant placedAt, LocalDate due) {}

    record Rich(
            @JsonFormat(pattern = "dd.MM.yyyy") LocalDate due, Map<LocalDate, Integer> sums, Optional<String> note) {}

    record Written(
            @JsonSerialize(using = ToStringSerializer.class) String customerName, Instant placedAt) {}

    record Numbered(
            @JsonSerialize(using = ToStringSerializer.class) long orderNo) {}

    /** Only a mapper that may use private fields can read it. */
    static final class Hidden {
        private @Nullable Instant at;
        private Optional<String> note = Optional.empty();

        @Override
        public String toString() {
            return at + " " + note.orElse("");
        }
    }

    /** Jackson 3 doesn't fill a list through its getter. */
    static class Basket {
        private final List<String> items = new ArrayList<>();

        @JsonSerialize(contentUsing = ToStringSerializer.class)
        public List<String> getItems() {
            return items;
        }
    }

    static class DatedBasket extends Basket {
        public Instant placedAt = Instant.EPOCH;
    }

    static final class Timed extends DatedBasket {
        @JsonSerialize(using = ToStringSerializer.class)
        public final Clock clock = Clock.systemUTC();

        public final Long total = 1999L;
        public final List<String> tags = new ArrayList<>();

        @JsonProperty
        final Long named = 1L;
    }

    static final class Circular extends DatedBasket {
        private final List<Circular> selves = List.of(this);
        int getterCalls;

        public List<Circular> getSelves() {
            getterCalls++;
            return selves;
        }
    }

    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    static final class Sparse extends DatedBasket {
        public String getFirst() {
            return getItems().get(0);
        }
    }

    static final class WithHeaders extends DatedBasket {
        public final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    }

    public static final class Filtering extends DatedBasket {
        public final List<String> tags;

        public Filtering() {
            this(List.of());
        }

        public Filtering(List<String> tags) {
            this.tags = new ArrayList<>(tags);
            this.tags.removeIf(String::isBlank);
        }
    }

    static final class Open extends DatedBasket {
        public final Map<String, Object> extra = new HashMap<>();

        @JsonAnySetter
        void put(String name, Object value) {
            extra.put(name, value);
        }
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Tolerant(
            @JsonSerialize(using = ToStringSerializer.class) String customerName) {}

    record WrittenBy3(
            @tools.jackson.databind.annotation.JsonSerialize String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Named(String customerName, Instant placedAt) {}

    /** @param expected null if the message has to be refused */
    record Row(
            String name,
            List<Object> beans,
            Class<?> type,
            String json,
            @Nullable Object expected) {
        Row(String name, List<Object> beans, String json, Object expected) {
            this(name, beans, expected.getClass(), json, expected);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static List<Row> aMessageIsReadWholeOrRefused() {
        List<Object> plain = List.of(new ObjectMapper());
        List<Object> snake = List.of(new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE));
        List<Object> leftover = List.of(new ObjectMapper(), new JsonMapper());
        List<Object> leftoverBesideSnake = List.of(
                new ObjectMapper(),
                JsonMapper.builder()
                        .propertyNamingStrategy(new SnakeCaseStrategy())
                        .build());
        List<Object> olderIsSnake = List.of(snake.get(0), new JsonMapper());
        Order order = new Order("A", TIME);
        return List.of(
                new Row("a plain bean and an Instant", plain, CAMEL, order),
                new Row(
                        "a plain bean and seconds",
                        plain,
                        "{'customerName':'A','placedAt':1906509600.123456789}",
                        order),
                new Row("a plain bean and an extra field", plain, EXTRA, new Simple("A")),
                new Row("both spellings", plain, "{'customer_name':'B','customerName':'A'}", new Simple("A")),
                new Row("the naming of the older bean", olderIsSnake, SNAKE, new Written("A", TIME)),
                new Row(
                        "the naming of the newer bean",
                        olderIsSnake,
                        CAMEL.replace("{", "{'new':1,"),
                        new Written("A", TIME)),
                new Row("the older naming and a primitive", olderIsSnake, "{'order_no':7}", new Numbered(7)),
                new Row(
                        "a leftover bean and an invalid time",
                        leftoverBesideSnake,
                        Written.class,
                        "{'customer_name':'A','placed_at':'soon'}",
                        null),
                new Row(
                        "the module of the older bean",
                        List.of(withModule(), new JsonMapper()),
                        "{'customerName':'A','placedAt':5}",
                        new Written("A", Instant.ofEpochMilli(5))),
                new Row("the older bean's default naming", leftoverBesideSnake, CAMEL, new Written("A", TIME)),
                new Row("a tolerant type beside SNAKE_CASE", leftoverBesideSnake, SNAKE, new Tolerant("A")),
                new Row(
                        "a lenient older bean with another naming",
                        List.of(lenientSnake(), new JsonMapper()),
                        CAMEL,
                        new Written("A", TIME)),
                new Row("a subclass", List.of(new Subclass()), CAMEL, order),
                new Row("a plain bean and another naming", plain, Order.class, SNAKE, null),
                new Row("a plain bean and an invalid time", plain, Order.class, "{'placedAt':'soon'}", null),
                new Row("the bean's naming strategy", snake, SNAKE, order),
                new Row("@JsonNaming", plain, SNAKE, new Named("A", TIME)),
                new Row(
                        "the bean's module",
                        List.of(withModule()),
                        "{'placedAt':5,'due':'2030-06-02'}",
                        new Dated(Instant.ofEpochMilli(5), LocalDate.of(2030, 6, 2))),
                new Row("strict by property", strictBy("spring.jackson"), Simple.class, EXTRA, null),
                new Row("strict by Boot 4's property", strictBy("spring.jackson2"), Simple.class, EXTRA, null),
                new Row("strict by Spring's builder", List.of(strictlyBuilt()), Simple.class, EXTRA, null),
                new Row("a leftover bean and @JsonSerialize", leftover, CAMEL, new Written("A", TIME)),
                new Row("the same beside SNAKE_CASE", leftoverBesideSnake, SNAKE, new Written("A", TIME)),
                new Row("a leftover bean and @JsonNaming", leftover, SNAKE, new Named("A", TIME)),
                new Row("Jackson 3's @JsonSerialize", snake, "{'customer_name':'A'}", new WrittenBy3("A")));
    }

    @ParameterizedTest
    @MethodSource
    void aMessageIsReadWholeOrRefused(Row row) {
        if (row.expected == null) {
            assertThatExceptionOfType(PubSubMessageConversionException.class)
                    .isThrownBy(() -> read(row.beans, row.type, row.json));
        } else {
            assertThat(read(row.beans, row.type, row.json)).isEqualTo(row.expected);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"false; {'items':['a']}", "false; {'items':['a'],'new':1}", "true; {'items':['a']}"})
    void aTypeThatJackson2WritesIsReadByItsBeanFirst(boolean snake, String json, CapturedOutput log) {
        JsonMapper newer = JsonMapper.builder()
                .propertyNamingStrategy(snake ? new SnakeCaseStrategy() : null)
                .build();

        Basket basket = (Basket) read(List.of(new ObjectMapper(), newer), Basket.class, json);

        assertThat(basket.getItems()).containsExactly("a");
        assertThat(log).contains("The bean 'bean0' of Jackson 2 reads", "'bean1' reads those that it refuses");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "'new':1,"})
    void suchATypeIsReadWholeIfItHasATime(String more) {
        DatedBasket basket = (DatedBasket) read(
                List.of(new ObjectMapper(), new JsonMapper()),
                DatedBasket.class,
                "{" + more + "'items':['a'],'placedAt':'" + TIME + "'}");

        assertThat(basket.getItems()).containsExactly("a");
        assertThat(basket.placedAt).isEqualTo(TIME);
    }

    @Test
    void finalFieldsKeepTheirValuesIfNothingIsLost() {
        Timed timed = readWithTime(Timed.class, "'clock':'UTC','total':19.99,'tags':null,'named':2");

        assertThat(timed.total).isEqualTo(1999);
        assertThat(timed.tags).isEmpty();
        assertThat(timed.named).isEqualTo(2);
    }

    @Test
    void aFinalCollectionThatCannotBeReadIsSkipped() {
        assertThat(readWithTime(Timed.class, "'tags':'a,b'").placedAt).isEqualTo(TIME);
    }

    @Test
    void aFinalMapOfOtherFieldsIsNotReplaced() {
        assertThat(readWithTime(Open.class, "'a':1,'extra':{'b':2}").extra).containsOnlyKeys("a", "extra");
    }

    @Test
    void nestedElementsAreNotLost() {
        record Cart(Instant placedAt, List<Basket> baskets) {}

        assertThat(readWithTime(Cart.class, "'baskets':[{'items':[]},{'items':['a']}]")
                        .baskets())
                .map(Basket::getItems)
                .containsExactly(List.of(), List.of("a"));
    }

    @Test
    void readingCallsNoGetterOfACircularPayload() {
        Circular circular = readWithTime(Circular.class, "'selves':[{'new':1}]");

        assertThat(circular.getterCalls).isZero();
        assertThat(circular.getSelves()).singleElement().returns(TIME, each -> each.placedAt);
    }

    @Test
    void elementsAreNotLostHoweverTheTypeIsWritten() {
        assertThat(readWithTime(Sparse.class, "'items':['a']").getFirst()).isEqualTo("a");
    }

    @Test
    void elementsInMapsAndArraysAreNotLost() {
        record Shop(Instant placedAt, Map<String, Basket[]> byName) {}

        assertThat(readWithTime(Shop.class, "'byName':{'A':[{'items':['a']}]}")
                        .byName()
                        .values())
                .flatMap(baskets -> baskets[0].getItems())
                .containsExactly("a");
    }

    @Test
    void restoringElementsChangesNoOtherField() {
        record Monthly(Instant placedAt, Month month, Basket basket) {}

        Monthly monthly = readWithTime(Monthly.class, "'month':3,'basket':{'items':['a']}");

        assertThat(monthly.basket().getItems()).containsExactly("a");
        assertThat(monthly.month()).isEqualTo(Month.MARCH);
    }

    @Test
    void aRestoredMapKeepsItsComparator() {
        assertThat(readWithTime(WithHeaders.class, "'headers':{'key':'a'}")
                        .headers
                        .get("KEY"))
                .isEqualTo("a");
    }

    @Test
    void elementsThatAConstructorHasDroppedAreNotRestored() {
        assertThat(readWithTime(Filtering.class, "'tags':[' ']").tags).isEmpty();
    }

    private static <T> T readWithTime(Class<T> type, String fields) {
        return type.cast(read(
                List.of(new ObjectMapper(), new JsonMapper()), type, "{'placedAt':'" + TIME + "'," + fields + "}"));
    }

    @Test
    void aLeftoverBeanLeavesTimesToTheSettingsOfJackson3() {
        record Monthly(@JsonSerialize Instant at, Month month, Optional<String> note) {}
        JsonMapper millis = JsonMapper.builder()
                .disable(DateTimeFeature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
                .build();

        assertThat(read(List.of(new ObjectMapper(), millis), Monthly.class, "{'at':5,'month':3}"))
                .isEqualTo(new Monthly(Instant.ofEpochMilli(5), Month.MARCH, Optional.empty()));
    }

    @Test
    void theBeansOwnHandlerGetsTheUnknownFields() {
        ObjectMapper mapper = new ObjectMapper().addHandler(new DeserializationProblemHandler() {
            @Override
            public boolean handleUnknownProperty(
                    DeserializationContext context,
                    JsonParser parser,
                    JsonDeserializer<?> reader,
                    Object bean,
                    String name)
                    throws IOException {
                return ((Basket) bean).getItems().add(parser.getText());
            }
        });

        assertThat(((Basket) read(List.of(mapper), Basket.class, "{'item':'a'}")).getItems())
                .containsExactly("a");
    }

    @Test
    void theBeanIsNamedAndStaysAsItIs(CapturedOutput log) {
        ObjectMapper plain = new ObjectMapper();

        read(List.of(plain), Order.class, CAMEL);
        read(List.of(plain, new JsonMapper()), Order.class, CAMEL);
        read(List.of(), Order.class, CAMEL);

        assertThat(log)
                .containsSubsequence(
                        "The bean 'bean0' of Jackson 2 reads Pub/Sub messages as " + Order.class.getName(),
                        "The bean 'bean1' of Jackson 3 reads",
                        "A default mapper of Jackson 3 reads");
        assertThat(plain.getRegisteredModuleIds()).isEmpty();
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> plain.readValue("{\"new\":1}", Simple.class));
    }

    static List<Row> commonTypesNeedNoModuleOnTheClassPath() {
        LocalDate day = LocalDate.of(2030, 6, 2);
        return List.of(
                new Row("an Instant", List.of(), CAMEL.replace("{", "{'new':1,"), new Order("A", TIME)),
                new Row("another naming", List.of(), Order.class, CAMEL.replace("customerName", "customer_name"), null),
                new Row("a naming strategy", List.of(), SNAKE, new Named("A", TIME)),
                new Row(
                        "the same and seconds",
                        List.of(),
                        "{'customer_name':'A','placed_at':1906509600.123456789}",
                        new Named("A", TIME)),
                new Row(
                        "a format, a key and an Optional",
                        List.of(),
                        "{'due':'02.06.2030','sums':{'2030-06-02':1},'note':'A'}",
                        new Rich(day, Map.of(day, 1), Optional.of("A"))));
    }

    @ParameterizedTest
    @MethodSource
    void commonTypesNeedNoModuleOnTheClassPath(Row row) throws ReflectiveOperationException {
        Object mapper = mapperWithoutModules();
        if (row.type == Named.class) {
            // This loader's mapper doesn't know the annotation's class.
            Class<?> strategies =
                    mapper.getClass().getClassLoader().loadClass(PropertyNamingStrategies.class.getName());
            ReflectionTestUtils.invokeMethod(
                    mapper,
                    "setPropertyNamingStrategy",
                    strategies.getField("SNAKE_CASE").get(null));
        }

        if (row.expected == null) {
            assertThatExceptionOfType(RuntimeException.class)
                    .isThrownBy(() -> readWith(mapper, row.type, row.json))
                    .withMessageContaining("customer_name");
        } else {
            assertThat(readWith(mapper, row.type, row.json)).isEqualTo(row.expected);
        }
    }

    @Test
    void jackson3LeavesNoFieldEmptyThatOnlyTheBeanCanSee() throws ReflectiveOperationException {
        Object mapper = mapperWithoutModules();
        ReflectionTestUtils.invokeMethod(mapper, "setVisibility", PropertyAccessor.FIELD, Visibility.ANY);

        assertThat(readWith(mapper, Hidden.class, "{'at':'" + TIME + "'}")).hasToString(TIME + " ");
        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> readWith(mapper, Hidden.class, "{'note':'A'}"));
    }

    private static Object mapperWithoutModules() throws ReflectiveOperationException {
        ClassLoader without = new OverridingClassLoader(MapperChoiceTest.class.getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return Stream.of(JACKSON_2, OTHER_NAMING, ObjectMapper.class.getPackageName())
                        .anyMatch(name::startsWith);
            }

            @Override
            public Enumeration<URL> getResources(String name) {
                return Collections.emptyEnumeration();
            }
        };
        return without.loadClass(ObjectMapper.class.getName()).getConstructor().newInstance();
    }

    private static Object readWith(Object mapper, Class<?> type, String json) throws ClassNotFoundException {
        Class<?> jackson2 = mapper.getClass().getClassLoader().loadClass(JACKSON_2);
        Function<byte[], ?> reader = Objects.requireNonNull(
                ReflectionTestUtils.invokeMethod(jackson2, "reader", mapper, type, false, false));
        return reader.apply(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    }

    private static Object read(List<Object> all, Class<?> type, String json) {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        all.forEach(bean -> beans.registerSingleton("bean" + beans.getSingletonCount(), bean));
        ByteString data = ByteString.copyFromUtf8(json.replace('\'', '"'));
        return Payloads.of(type, mock(PubSubTemplate.class), beans)
                .read(PubsubMessage.newBuilder().setData(data).build());
    }

    private static List<Object> strictBy(String prefix) {
        return List.of(
                new ObjectMapper(),
                new MockEnvironment().withProperty(prefix + ".deserialization.FAIL_ON_UNKNOWN_PROPERTIES", "true"));
    }

    @SuppressWarnings("removal")
    private static ObjectMapper strictlyBuilt() {
        return org.springframework.http.converter.json.Jackson2ObjectMapperBuilder.json()
                .failOnUnknownProperties(true)
                .build();
    }

    private static ObjectMapper lenientSnake() {
        return new ObjectMapper()
                .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    private static ObjectMapper withModule() {
        return new ObjectMapper().registerModule(new SimpleModule().addDeserializer(Instant.class, new Millis()));
    }

    private static final class Millis extends JsonDeserializer<Instant> {
        @Override
        public Instant deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return Instant.ofEpochMilli(parser.getLongValue());
        }
    }

    private static final class Subclass extends ObjectMapper {
        private static final long serialVersionUID = 1L;
    }
}
