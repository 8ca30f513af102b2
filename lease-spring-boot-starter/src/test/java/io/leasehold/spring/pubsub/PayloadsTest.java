package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberTemplate;
import com.google.cloud.spring.pubsub.support.converter.JacksonPubSubMessageConverter;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.OverridingClassLoader;
import org.springframework.test.util.ReflectionTestUtils;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.json.JsonMapper;

@NullMarked
class PayloadsTest {
    @AutoClose
    private final GenericApplicationContext context = new GenericApplicationContext();

    private final PubSubTemplate template = mock();

    record Line(Integer unitPrice) {
        Line {
            if (unitPrice < 0) {
                throw new IllegalArgumentException("confidential");
            }
        }
    }

    static final class Open {
        final Map<String, Line> others = new HashMap<>();

        @JsonAnySetter
        void put(String name, Line line) {
            others.put(name, line);
        }
    }

    record Invoice(
            List<Line> lines,
            Map<String, Line> byName,
            @JsonProperty("at") Date sent,
            Open open) {}

    @BeforeEach
    void start() {
        TestPropertyValues.of("spring.jackson.deserialization.FAIL_ON_UNKNOWN_PROPERTIES=true")
                .applyTo(context);
        context.refresh();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eitherVersionOfJacksonIsEnough(int version) throws ClassNotFoundException {
        String absent = version == 2 ? "tools\\.jackson\\..*" : "com\\.fasterxml\\.jackson\\.(core|databind).*";
        ClassLoader without = new OverridingClassLoader(getClass().getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return name.startsWith(Payloads.class.getPackageName());
            }

            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.matches(absent)) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        context.getBeanFactory().registerSingleton("mapper", version == 2 ? jackson2() : jackson3());
        Object payloads = Objects.requireNonNull(ReflectionTestUtils.<Object>invokeMethod(
                without.loadClass(Payloads.class.getName()), "of", Line.class, "orders", template, context));

        assertThat(ReflectionTestUtils.<Line>invokeMethod(payloads, "read", message("{'unit_price':1}")))
                .isEqualTo(new Line(1));
        assertThatExceptionOfType(PubSubMessageConversionException.class)
                .isThrownBy(() -> ReflectionTestUtils.invokeMethod(payloads, "read", message("{'unit_price':[]}")))
                .withMessageEndingWith("'unit_price'");
    }

    static Stream<Arguments> aFailureNamesTheFieldButNoData() {
        return Stream.of("2", "3", "converter")
                .flatMap(reader -> Stream.of(
                        arguments(reader, "confidential", "Exception"),
                        arguments(reader, "['confidential']", "MismatchedInputException"),
                        arguments(reader, "{'confidential':1}", "UnrecognizedPropertyException in the field '*'"),
                        arguments(reader, "{'at':'confidential'}", "in the field 'at'"),
                        arguments(reader, "{'lines':'confidential'}", "in the field 'lines'"),
                        arguments(
                                reader,
                                "{'lines':[{'unit_price':-1}]}",
                                "IllegalArgumentException in the field 'lines[]'"),
                        arguments(
                                reader, "{'lines':[{'unit_price':12345678901}]}", "in the field 'lines[].unit_price'"),
                        arguments(
                                reader,
                                "{'open':{'confidential':{'unit_price':[]}}}",
                                "in the field 'open.*.unit_price'"),
                        arguments(
                                reader,
                                "{'by_name':{'confidential':{'unit_price':'confidential'}}}",
                                "in the field 'by_name.*.unit_price'")));
    }

    @ParameterizedTest
    @MethodSource
    void aFailureNamesTheFieldButNoData(String reader, String json, String problem) {
        if (reader.equals("converter")) {
            PubSubSubscriberTemplate subscribers = mock();
            when(template.getPubSubSubscriberTemplate()).thenReturn(subscribers);
            when(subscribers.getMessageConverter()).thenReturn(new JacksonPubSubMessageConverter(jackson3()));
        } else {
            context.getBeanFactory().registerSingleton("mapper", reader.equals("2") ? jackson2() : jackson3());
        }

        assertThatExceptionOfType(PubSubMessageConversionException.class)
                .isThrownBy(() -> read(json))
                .withMessageContaining(Invoice.class.getName())
                .withMessageEndingWith(problem)
                .withMessageNotContaining("confidential")
                .withNoCause();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aSecondObjectIsNotDropped(int version) {
        context.getBeanFactory().registerSingleton("mapper", version == 2 ? jackson2() : jackson3());

        assertThat(read("{'lines':[]}").lines()).isEmpty();
        assertThatExceptionOfType(PubSubMessageConversionException.class).isThrownBy(() -> read("{} {}"));
    }

    private Invoice read(String json) {
        return Payloads.of(Invoice.class, "orders", template, context).read(message(json));
    }

    private static PubsubMessage message(String json) {
        return PubsubMessage.newBuilder()
                .setData(ByteString.copyFromUtf8(json.replace('\'', '"')))
                .build();
    }

    private static ObjectMapper jackson2() {
        return new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    }

    private static JsonMapper jackson3() {
        return JsonMapper.builder()
                .propertyNamingStrategy(new SnakeCaseStrategy())
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .build();
    }
}
