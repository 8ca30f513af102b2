package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.Mockito.mock;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.json.JsonMapper;

/** If the chosen mapper may misread a type, one warning at startup names the constructor with a function. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class MapperWarningsTest {
    private static final Object PLAIN_2 = new ObjectMapper();
    private static final Object PLAIN_3 = new JsonMapper();
    private static final Object SNAKE_2 =
            new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    private static final Object CAMEL_2 =
            new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.LOWER_CAMEL_CASE);
    private static final Object SNAKE_3 =
            JsonMapper.builder().propertyNamingStrategy(new SnakeCaseStrategy()).build();

    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

    record Plain(String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Named(String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    @tools.jackson.databind.annotation.JsonNaming(SnakeCaseStrategy.class)
    record NamedForBoth(String customerName) {}

    record Nested(List<Named> all) {}

    record Custom(@JsonDeserialize(as = String.class) String customerName) {}

    record Written(@JsonSerialize String customerName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    interface Event {}

    record Inheriting(String customerName) implements Event {}

    static final class Constructed {
        final String name;

        Constructed(@JsonProperty("name") @JsonDeserialize(as = String.class) String name) {
            this.name = name;
        }
    }

    static List<Arguments> aRiskyChoiceCausesOneWarning() {
        return List.of(
                arguments(Plain.class, List.of(SNAKE_2, PLAIN_3), "ignores the naming strategy of the bean 'bean0'"),
                arguments(Custom.class, List.of(PLAIN_2, SNAKE_3), "ignores the naming strategy of the bean 'bean1'"),
                arguments(Named.class, List.of(PLAIN_3), "ignores Jackson 2's @JsonNaming"),
                arguments(Named.class, List.of(), "ignores Jackson 2's @JsonNaming"),
                arguments(Nested.class, List.of(PLAIN_3), "ignores Jackson 2's @JsonNaming"),
                arguments(Inheriting.class, List.of(PLAIN_2, PLAIN_3), "ignores Jackson 2's @JsonNaming"),
                arguments(Custom.class, List.of(PLAIN_3), "ignores Jackson 2's @JsonDeserialize"),
                arguments(Constructed.class, List.of(PLAIN_3), "ignores Jackson 2's @JsonDeserialize"),
                arguments(Written.class, List.of(PLAIN_2, PLAIN_3), "'bean1' reads those that it refuses"),
                arguments(Named.class, List.of(PLAIN_2, SNAKE_2), "several mapper beans"));
    }

    @ParameterizedTest
    @MethodSource
    void aRiskyChoiceCausesOneWarning(Class<?> type, List<Object> mappers, String reason, CapturedOutput output) {
        payloads(type, mappers);

        assertThat(output.getAll().lines().filter(line -> line.contains("WARN")))
                .singleElement()
                .asString()
                .contains(type.getName(), reason, "new PubSubListenerContainer(template, subscription, message ->");
    }

    static List<Arguments> aClearChoiceIsQuiet() {
        return List.of(
                arguments(Plain.class, List.of()),
                arguments(Plain.class, List.of(PLAIN_3)),
                arguments(Plain.class, List.of(SNAKE_2)),
                arguments(Plain.class, List.of(PLAIN_2, PLAIN_3)),
                arguments(Plain.class, List.of(CAMEL_2, PLAIN_3)),
                arguments(Plain.class, List.of(PLAIN_2, SNAKE_3)),
                arguments(Plain.class, List.of(SNAKE_2, SNAKE_3)),
                arguments(Named.class, List.of(PLAIN_2, SNAKE_3)),
                arguments(NamedForBoth.class, List.of(SNAKE_2, PLAIN_3)),
                arguments(Written.class, List.of(PLAIN_3)));
    }

    @ParameterizedTest
    @MethodSource
    void aClearChoiceIsQuiet(Class<?> type, List<Object> mappers, CapturedOutput output) {
        payloads(type, mappers);

        assertThat(output).contains("reads Pub/Sub messages as").doesNotContain("WARN");
    }

    @Test
    void aWarningDoesNotChangeTheReader() {
        assertThatJackson3Reads(List.of(SNAKE_2, PLAIN_3));
    }

    @Test
    void anUnusedMapperThatCannotBeCreatedDoesNotFailTheStart() {
        beans.registerBeanDefinition("unused", new RootBeanDefinition(ObjectMapper.class, () -> {
            throw new IllegalStateException("not yet");
        }));

        assertThatJackson3Reads(List.of(PLAIN_3));
    }

    private void assertThatJackson3Reads(List<Object> mappers) {
        ByteString data = ByteString.copyFromUtf8("{\"customerName\":\"A\",\"customer_name\":\"B\"}");

        assertThat(payloads(Plain.class, mappers)
                        .read(PubsubMessage.newBuilder().setData(data).build()))
                .isEqualTo(new Plain("A"));
    }

    private <T> Payloads<T> payloads(Class<T> type, List<Object> mappers) {
        mappers.forEach(mapper -> beans.registerSingleton("bean" + beans.getSingletonCount(), mapper));
        return Payloads.of(type, mock(PubSubTemplate.class), beans);
    }
}
