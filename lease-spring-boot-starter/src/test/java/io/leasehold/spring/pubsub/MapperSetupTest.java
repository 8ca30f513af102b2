package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonMerge;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.internal.Causes;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.actuate.autoconfigure.endpoint.jackson.JacksonEndpointAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.json.JsonMapper;

/** A container that reads a class starts only if one mapper fits that class. */
@NullMarked
class MapperSetupTest {
    private static final String SNAKE = "{'customer_name':'A'}";
    private static final String CAMEL = "{'customerName':'A'}";
    private static final String TIMED = "{'at':'1970-01-01T00:00:00Z'}";
    private static final String SNAKE_PROPERTY = "spring.jackson.property-naming-strategy=SNAKE_CASE";
    private static final String STRICT = "spring.jackson.deserialization.fail-on-unknown-properties=true";

    private final MockPubSub pubSub = new MockPubSub();
    private final List<Object> handled = new CopyOnWriteArrayList<>();
    private final ApplicationContextRunner starter = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("spring.application.name=shop", "lease.store=none");

    record Order(String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record NamedFor2(String customerName) {}

    @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
    record NamedFor3(String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
    record NamedForBoth(String customerName) {}

    record Shared(
            @JsonProperty("customer_name") @JsonSerialize String name) {}

    @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
    record HalfMigrated(Map<String, List<NamedFor2[]>> byShop) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    interface Named {}

    record Inheriting(String customerName) implements Named {}

    static final class Constructed {
        final String name;

        Constructed(@JsonProperty("name") @JsonDeserialize(as = String.class) String name) {
            this.name = name;
        }
    }

    record Timed(Instant at) {}

    record Tree(List<Tree> children, Map<String, Timed[]> times) {}

    record Daily(Map<LocalDate, Integer> sums) {}

    record Referring(AtomicReference<Instant> at) {}

    static final class Flat {
        @JsonUnwrapped
        public @Nullable Timed part;
    }

    static final class Immutable {
        public final String name;
        public final int count;

        Immutable(String name, int count) {
            this.name = name;
            this.count = count;
        }
    }

    record Summed(String customerName, @Nullable List<Immutable> totals) {}

    static final class Settable {
        public @Nullable Map<String, Immutable[]> totals;
    }

    record Wrapping(Settable part) {}

    static final class Money {
        final BigDecimal amount;

        public Money(BigDecimal amount) {
            this.amount = amount;
        }
    }

    static class Shape {
        public int corners;

        Shape(int corners, String unused) {
            this.corners = corners;
        }
    }

    @JsonTypeName("square")
    static final class Square extends Shape {
        Square() {
            super(4, "");
        }
    }

    /** The mapper can't call the constructor of these classes by its parameters' names, and doesn't have to. */
    static final class Healthy {
        public @Nullable Money price;
        public @Nullable Inner inner;
        public final Immutable constant = new Immutable("constant", 1);

        @JsonMerge
        public Shape merged = new Shape(3, "");

        @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
        @JsonSubTypes(@JsonSubTypes.Type(Square.class))
        public @Nullable Shape shape;

        @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
        @JsonSubTypes(@JsonSubTypes.Type(Square.class))
        public List<Shape> shapes = List.of();

        public List<Immutable> getTotals() {
            return List.of(constant);
        }

        final class Inner {
            public int count;

            public Inner() {}

            Healthy owner() {
                return Healthy.this;
            }
        }
    }

    record OwnContent(
            @JsonDeserialize(contentUsing = Iso.class) AtomicReference<Instant> at) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Tolerant(String customerName) {}

    record Noted(Optional<String> note) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Shipped.class))
    interface Event {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Shipped(Instant shippedAt) implements Event {}

    record Ignoring(
            String customerName,
            @JsonIgnore @Nullable NamedFor3 other,
            @JsonIgnore @Nullable Instant at) {}

    record Custom(@JsonDeserialize(using = Iso.class) Instant at) {}

    static final class Iso extends JsonDeserializer<Instant> {
        @Override
        public Instant deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return Instant.parse(parser.getText());
        }
    }

    record Refused(String reason, Class<?> type, List<Object> beans, List<String> properties) {
        Refused(String reason, Class<?> type, Object... beans) {
            this(reason, type, List.of(beans), List.of());
        }
    }

    /** The first five would acknowledge a message in snake case with a null field. */
    static List<Refused> anUnfitSetUpFailsTheStart() {
        return List.of(
                new Refused("both Jackson 2 and 3", Order.class, snake2(), new JsonMapper()),
                new Refused("without a primary one", Order.class, snake2(), snake2()),
                new Refused("without a primary one", Order.class, snake3(), snake3()),
                new Refused("@JsonNaming in " + NamedFor2.class.getName(), NamedFor2.class, new JsonMapper()),
                new Refused("spring.jackson.* is set", Order.class, List.of(), List.of(SNAKE_PROPERTY)),
                new Refused("is of Jackson 3", NamedFor2.class),
                new Refused("is of Jackson 2", NamedFor3.class, lenient2()),
                new Refused("@JsonNaming in " + NamedFor2.class.getName(), HalfMigrated.class),
                new Refused("@JsonNaming in " + Shipped.class.getName(), Event.class),
                new Refused("@JsonNaming", Inheriting.class),
                new Refused("@JsonDeserialize", Constructed.class),
                new Refused("refuses unknown fields", Order.class, new ObjectMapper()),
                new Refused("java.time.Instant", Timed.class, lenient2()),
                new Refused("java.time.Instant", Tree.class, lenient2()),
                new Refused("java.time.Instant", Event.class, lenient2()),
                new Refused("java.time.Instant", Referring.class, lenient2()),
                new Refused("java.time.Instant", Flat.class, lenient2()),
                new Refused("the constructor of " + Immutable.class.getName(), Immutable.class, lenient2()),
                new Refused("the constructor of " + Immutable.class.getName(), Summed.class, lenient2()),
                new Refused("the constructor of " + Immutable.class.getName(), Wrapping.class, lenient2()),
                new Refused(
                        "spring.jackson2.* is set",
                        Order.class,
                        List.of(),
                        List.of("spring.jackson2.property-naming-strategy=SNAKE_CASE")),
                new Refused("java.time.LocalDate", Daily.class, lenient2()),
                new Refused("java.util.Optional", Noted.class, lenient2()));
    }

    @ParameterizedTest
    @MethodSource
    void anUnfitSetUpFailsTheStart(Refused row) {
        assertRefused(
                reading(row.type(), row.beans().toArray())
                        .withPropertyValues(row.properties().toArray(String[]::new)),
                row.reason(),
                "'listener'",
                "message -> mapper.readValue(message.getData().toByteArray(), "
                        + row.type().getSimpleName() + ".class)");
    }

    record Read(String json, Object expected, List<Object> beans) {
        Read(String json, Object expected, Object... beans) {
            this(json, expected, List.of(beans));
        }
    }

    static List<Read> aFittingMapperReadsTheMessage() {
        Order order = new Order("A");
        return List.of(
                new Read(SNAKE, order, snake2()),
                new Read(SNAKE, order, snake3()),
                new Read(CAMEL, order, new tools.jackson.databind.ObjectMapper()),
                new Read(SNAKE, order, snake3(), new ObjectMapper(new XmlFactory())),
                new Read(CAMEL, order, new ObjectMapper().addHandler(new DeserializationProblemHandler() {})),
                new Read(CAMEL, order, strictlyBuilt()),
                new Read("{'customerName':'A','new':1}", new Tolerant("A"), new ObjectMapper()),
                new Read(CAMEL, new HashMap<>(Map.of("customerName", "A")), new ObjectMapper()),
                new Read(SNAKE, new NamedFor2("A"), lenient2()),
                new Read(SNAKE, new NamedFor3("A")),
                new Read(SNAKE, new NamedForBoth("A")),
                new Read(SNAKE, new NamedForBoth("A"), lenient2()),
                new Read(SNAKE, new Shared("A")),
                new Read(SNAKE, new Shared("A"), lenient2()),
                new Read(TIMED, new Timed(Instant.EPOCH)),
                new Read(TIMED, new Timed(Instant.EPOCH), lenient2().findAndRegisterModules()),
                new Read(TIMED, new Custom(Instant.EPOCH), lenient2()),
                new Read(CAMEL, new Ignoring("A", null, null), lenient2()));
    }

    @ParameterizedTest
    @MethodSource
    void aFittingMapperReadsTheMessage(Read row) {
        assertReads(reading(row.expected().getClass(), row.beans().toArray()), row.json(), row.expected());
    }

    @Test
    void springBootsMapperAppliesItsProperties() {
        assertReads(
                reading(Order.class)
                        .withConfiguration(AutoConfigurations.of(
                                JacksonAutoConfiguration.class, JacksonEndpointAutoConfiguration.class))
                        .withPropertyValues(SNAKE_PROPERTY),
                SNAKE,
                new Order("A"));
    }

    @Test
    void thePrimaryMapperReads() {
        assertReads(
                reading(Order.class, new JsonMapper())
                        .withBean("primary", JsonMapper.class, MapperSetupTest::snake3, bean -> bean.setPrimary(true)),
                SNAKE,
                new Order("A"));
    }

    @Test
    void aPrimaryMapperOfTheSuperclassDoesNotOutrankAJsonMapper() {
        ApplicationContextRunner application = reading(Order.class)
                .withBean(
                        "primary",
                        tools.jackson.databind.ObjectMapper.class,
                        () -> new tools.jackson.databind.ObjectMapper(),
                        bean -> bean.setPrimary(true));

        assertRefused(application.withBean(JsonMapper.class, MapperSetupTest::snake3), "declare it as a JsonMapper");
        assertRefused(
                application.withConfiguration(AutoConfigurations.of(JacksonAutoConfiguration.class)),
                "declare it as a JsonMapper");
    }

    @Test
    void aReferenceWithItsOwnDeserializerNeedsNoModule() {
        reading(OwnContent.class, lenient2()).run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aNestedClassThatIsCreatedInAnotherWayNeedsNoParameterNames() {
        reading(Healthy.class, lenient2()).run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> pubSub.open().contains("orders"));

            String json = "{'price':1.5,'inner':{'count':1},'merged':{'corners':5},'shape':{'@type':'square'},"
                    + "'shapes':[{'@type':'square'}]}";
            assertThat(pubSub.deliver("orders", json.replace('\'', '"'))).isEqualTo("ack");
        });
    }

    @Test
    void aPropertyCanAskForAStrictMapper() {
        assertReads(reading(Order.class, new ObjectMapper()).withPropertyValues(STRICT), CAMEL, new Order("A"));
    }

    @Test
    void aLaterBeanCanStillConfigureTheMapper() {
        ObjectMapper mapper = lenient2();
        assertReads(
                reading(Timed.class, mapper).withBean(InitializingBean.class, () -> mapper::findAndRegisterModules),
                TIMED,
                new Timed(Instant.EPOCH));
    }

    @Test
    void theFunctionOfTheRemedyReadsBesideBothVersions() {
        ObjectMapper mapper = snake2();
        assertReads(
                with(mapper, new JsonMapper())
                        .withBean(
                                PubSubListenerContainer.class,
                                () -> new PubSubListenerContainer(
                                        pubSub.template,
                                        "orders",
                                        message -> mapper.readValue(
                                                message.getData().toByteArray(), Order.class),
                                        handled::add)),
                SNAKE,
                new Order("A"));
    }

    @ParameterizedTest
    @ValueSource(classes = {String.class, byte[].class, PubsubMessage.class})
    void textAndRawMessagesNeedNoMapper(Class<?> type) {
        reading(type, new ObjectMapper(), new JsonMapper())
                .run(context -> assertThat(context).hasNotFailed());
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.candidate=false", "lease.enabled=false"})
    void theRefusalDoesNotDependOnLeading(String property) {
        assertRefused(reading(NamedFor2.class).withPropertyValues(property), "@JsonNaming");
    }

    @Test
    void aLazyContainerForBatchesIsRefusedToo() {
        assertRefused(
                starter.withPropertyValues("lease.candidate=false")
                        .withBean(
                                PubSubListenerContainer.class,
                                () -> PubSubListenerContainer.forBatches(
                                        pubSub.template, "orders", NamedFor2.class, 10, handled::addAll),
                                bean -> bean.setLazyInit(true)),
                "@JsonNaming");
    }

    @Test
    void oneRefusalHasAllReasons() {
        assertRefused(reading(Timed.class, new ObjectMapper()), "refuses unknown fields", "java.time.Instant");
    }

    @Test
    void everyContainerIsReported() {
        starter.withPropertyValues("lease.candidate=false").run(context -> {
            for (String name : List.of("first", "second")) {
                PubSubListenerContainer container =
                        new PubSubListenerContainer(pubSub.template, name, NamedFor2.class, handled::add);
                context.getBeanFactory()
                        .registerSingleton(name, context.getBeanFactory().initializeBean(container, name));
            }
            SetupProblems problems = new SetupProblems();

            context.getBean("leasePubSubCheck", SetupCheck.class).check(problems);

            assertThat(problems.all())
                    .hasSize(2)
                    .allSatisfy(problem -> assertThat(problem).hasMessageContaining("@JsonNaming"));
        });
    }

    private ApplicationContextRunner with(Object... beans) {
        return starter.withInitializer(context -> {
            for (int i = 0; i < beans.length; i++) {
                context.getBeanFactory().registerSingleton("mapper" + i, beans[i]);
            }
        });
    }

    private ApplicationContextRunner reading(Class<?> type, Object... beans) {
        return with(beans)
                .withBean(
                        "listener",
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(pubSub.template, "orders", type, handled::add));
    }

    private void assertReads(ApplicationContextRunner application, String json, Object expected) {
        application.run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> pubSub.open().contains("orders"));

            assertThat(pubSub.deliver("orders", json.replace('\'', '"'))).isEqualTo("ack");
            assertThat(handled).containsExactly(expected);
        });
    }

    private void assertRefused(ApplicationContextRunner application, String... texts) {
        application.run(context -> {
            assertThat(context).hasFailed();
            assertThat(Causes.of(Objects.requireNonNull(context.getStartupFailure())))
                    .anySatisfy(cause -> assertThat(cause)
                            .isInstanceOf(LeaseConfigurationException.class)
                            .hasMessageContainingAll(texts));
        });
        verify(pubSub.template, never()).subscribe(any(), any());
    }

    private static ObjectMapper lenient2() {
        return new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    private static ObjectMapper snake2() {
        return lenient2().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    }

    private static JsonMapper snake3() {
        return JsonMapper.builder()
                .propertyNamingStrategy(new SnakeCaseStrategy())
                .build();
    }

    @SuppressWarnings("removal")
    private static ObjectMapper strictlyBuilt() {
        return org.springframework.http.converter.json.Jackson2ObjectMapperBuilder.json()
                .failOnUnknownProperties(true)
                .build();
    }

    private static final class XmlFactory extends JsonFactory {
        private static final long serialVersionUID = 1L;

        @Override
        public String getFormatName() {
            return "XML";
        }
    }
}
