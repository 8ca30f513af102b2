package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberTemplate;
import com.google.cloud.spring.pubsub.support.converter.JacksonPubSubMessageConverter;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.OverridingClassLoader;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.util.ReflectionTestUtils;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.json.JsonMapper;

@ExtendWith(OutputCaptureExtension.class)
class PayloadsTest {
    private static final String JSON = "{\"customer_name\":\"A\"}";

    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    private final PubSubTemplate template = mock();

    record Order(String customerName) {}

    record Line(Integer unitPrice) {
        Line {
            if (unitPrice != null && unitPrice < 0) {
                throw new IllegalArgumentException("confidential");
            }
        }
    }

    record Invoice(
            List<Line> lines,
            Map<String, Line> byName,
            @JsonProperty("at") Date sent,
            List<Invoice> parts) {}

    @Test
    void aMapperOfJackson2ReadsTheMessage() {
        add(jackson2());

        assertThat(read(Order.class, JSON)).isEqualTo(new Order("A"));
    }

    @Test
    void jackson3ComesFirst() {
        add(new ObjectMapper(), jackson3());

        assertThat(read(Order.class, JSON)).isEqualTo(new Order("A"));
    }

    @Test
    void aMapperOfJackson3NeedNotBeAJsonMapper() {
        add(new tools.jackson.databind.ObjectMapper()
                .rebuild()
                .propertyNamingStrategy(new SnakeCaseStrategy())
                .build());

        assertThat(read(Order.class, JSON)).isEqualTo(new Order("A"));
    }

    @Test
    void annotationsOfJackson2SelectItsMapper() {
        @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
        record Named(String customerName) {}
        add(new ObjectMapper(), new JsonMapper());

        assertThat(read(Named.class, JSON)).isEqualTo(new Named("A"));
    }

    @Test
    void annotationsOfJackson3AreNotLeftToJackson2() {
        @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
        record Named(String customerName) {}
        record Batch(List<Named> all) {}
        add(new ObjectMapper());

        assertThat(read(Batch.class, "{\"all\":[" + JSON + "]}").all()).containsExactly(new Named("A"));
    }

    @Test
    @SuppressWarnings("serial")
    void aMapperOfAnotherFormatDoesNotCount() {
        add(jackson2(), new ObjectMapper(new JsonFactory() {
            @Override
            public String getFormatName() {
                return "XML";
            }
        }));

        assertThat(read(Order.class, JSON)).isEqualTo(new Order("A"));
    }

    @Test
    void severalMappersNeedAPrimaryOne(CapturedOutput output) {
        add(new ObjectMapper(), new ObjectMapper());
        assertThat(read(Order.class, "{\"customerName\":\"A\"}")).isEqualTo(new Order("A"));

        RootBeanDefinition primary = new RootBeanDefinition(ObjectMapper.class, PayloadsTest::jackson2);
        primary.setPrimary(true);
        beans.registerBeanDefinition("primary", primary);

        assertThat(read(Order.class, JSON)).isEqualTo(new Order("A"));
        assertThat(output).containsOnlyOnce("Mark one as @Primary");
    }

    @Test
    void propertiesThatNoMapperHasCauseAWarning(CapturedOutput output) {
        MockEnvironment environment = new MockEnvironment();
        add(environment);
        read(Order.class, JSON);
        assertThat(output).doesNotContain("WARN");

        environment.setProperty("spring.jackson.property-naming-strategy", "SNAKE_CASE");
        read(Order.class, JSON);

        assertThat(output).containsOnlyOnce("ignores spring.jackson.*");
    }

    @Test
    void jackson2IsOptional() throws ClassNotFoundException {
        ClassLoader without = new OverridingClassLoader(getClass().getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return name.startsWith(Payloads.class.getPackageName());
            }

            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.matches("com\\.fasterxml\\.jackson\\.(core|databind).*")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        add(jackson3());
        Object payloads = Objects.requireNonNull(ReflectionTestUtils.<Object>invokeMethod(
                without.loadClass(Payloads.class.getName()), "of", Order.class, template, beans));

        assertThat(ReflectionTestUtils.<Order>invokeMethod(payloads, "read", message(JSON)))
                .isEqualTo(new Order("A"));
        assertThatThrownBy(() -> ReflectionTestUtils.invokeMethod(payloads, "read", message("{")))
                .isInstanceOf(PubSubMessageConversionException.class);
    }

    static Stream<Arguments> failures() {
        return Stream.of("2", "3", "converter")
                .flatMap(reader -> Stream.of(
                        arguments(reader, "confidential", "expected valid JSON"),
                        arguments(reader, "['confidential']", "expected one JSON object"),
                        arguments(reader, "{} {}", "expected one JSON object"),
                        arguments(reader, "{'confidential':1}", "found an unknown field"),
                        arguments(reader, "{'at':'confidential'}", "2000-12-31T23:59:59Z in the field 'at'"),
                        arguments(reader, "{'lines':'confidential'}", "a JSON array in the field 'lines'"),
                        arguments(reader, "{'lines':[{'unit_price':-1}]}", "refused the values in the field 'lines[]'"),
                        arguments(
                                reader,
                                "{'lines':[{'unit_price':12345678901}]}",
                                "an int in the field 'lines[].unit_price'"),
                        arguments(
                                reader,
                                "{'by_name':{'confidential':{'unit_price':'confidential'}}}",
                                "an int in the field 'by_name.*.unit_price'")));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aFailureNamesTheFieldAndTheFormButNoData(String reader, String json, String problem) {
        if (reader.equals("converter")) {
            PubSubSubscriberTemplate subscribers = mock();
            when(template.getPubSubSubscriberTemplate()).thenReturn(subscribers);
            when(subscribers.getMessageConverter()).thenReturn(new JacksonPubSubMessageConverter(jackson3()));
        } else {
            add(
                    reader.equals("2") ? jackson2() : jackson3(),
                    new MockEnvironment()
                            .withProperty("spring.jackson.deserialization.fail-on-unknown-properties", "true"));
        }

        assertThatExceptionOfType(PubSubMessageConversionException.class)
                .isThrownBy(() -> read(Invoice.class, json.replace('\'', '"')))
                .withMessageContainingAll(Invoice.class.getName(), problem)
                .withMessageNotContaining("confidential")
                .withNoCause();
    }

    private void add(Object... all) {
        for (Object bean : all) {
            beans.registerSingleton("bean" + beans.getSingletonCount(), bean);
        }
    }

    private <T> T read(Class<T> type, String json) {
        return Payloads.of(type, template, beans).read(message(json));
    }

    private static PubsubMessage message(String json) {
        return PubsubMessage.newBuilder().setData(ByteString.copyFromUtf8(json)).build();
    }

    private static ObjectMapper jackson2() {
        return new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    }

    private static JsonMapper jackson3() {
        return JsonMapper.builder()
                .propertyNamingStrategy(new SnakeCaseStrategy())
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .build();
    }
}
