package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.ThrowingFunction;

/** All use of Jackson 2, which is optional. */
record Jackson2(ObjectMapper mapper) implements JsonReaders.Mapper {

    static Stream<JsonReaders.Mapper> beans(BeanFactory beans) {
        return JsonReaders.candidates(
                        beans.getBeanProvider(ObjectMapper.class),
                        mapper -> "JSON".equals(mapper.getFactory().getFormatName()))
                .map(Jackson2::new);
    }

    static String path(Throwable failure) {
        return failure instanceof JsonMappingException jackson
                ? jackson.getPath().stream()
                        .map(step -> PayloadClasses.step(step.getFrom(), step.getFieldName()))
                        .collect(Collectors.joining())
                : "";
    }

    @Override
    public int version() {
        return 2;
    }

    @Override
    public <T> ThrowingFunction<byte[], T> readerFor(Class<T> type) {
        return mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)::readValue;
    }

    @Override
    public Map<String, String> problems(Class<?> type, boolean strictByProperty) {
        Map<String, String> problems = new LinkedHashMap<>();
        DeserializationConfig config = mapper.getDeserializationConfig();
        Jackson2Readers readers = new Jackson2Readers(mapper, type);
        // Spring's builder turns both features off, so its mappers are strict only on request.
        if (config.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                && config.isEnabled(MapperFeature.DEFAULT_VIEW_INCLUSION)
                && config.getProblemHandlers() == null
                && readers.mindsUnknownFields()
                && !strictByProperty) {
            problems.put(
                    "the Jackson 2 mapper bean refuses unknown fields, although no property asks for that",
                    "To keep that, set spring.jackson.deserialization.fail-on-unknown-properties=true. If the class has the publisher's field names, you can disable the bean's FAIL_ON_UNKNOWN_PROPERTIES instead.");
        }
        if (!readers.unreadable().isEmpty()) {
            problems.put(
                    "the Jackson 2 mapper bean can't read " + String.join(", ", readers.unreadable()),
                    "Register the missing module with the bean, such as jackson-datatype-jsr310 for java.time, or jackson-module-parameter-names for a constructor.");
        }
        return problems;
    }
}
