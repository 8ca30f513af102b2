package io.leasehold.spring.pubsub.internal.json;

import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** All use of Jackson 3, which an application on Spring Boot 3.5 may be unable to load. */
record Jackson3(ObjectMapper mapper) implements JsonReaders.Mapper {

    static Stream<JsonReaders.Mapper> beans(BeanFactory beans) {
        Predicate<ObjectMapper> readsJson =
                mapper -> "JSON".equals(mapper.tokenStreamFactory().getFormatName());
        // Spring itself asks for a JsonMapper, so a primary bean of the superclass doesn't outrank one.
        return Stream.concat(
                        JsonReaders.candidates(beans.getBeanProvider(ObjectMapper.class), readsJson),
                        JsonReaders.candidates(beans.getBeanProvider(JsonMapper.class), readsJson))
                .distinct()
                .map(Jackson3::new);
    }

    static JsonReaders.Mapper withDefaults() {
        return new Jackson3(new JsonMapper());
    }

    static String path(Throwable failure) {
        return failure instanceof JacksonException jackson
                ? jackson.getPath().stream()
                        .map(step -> PayloadClasses.step(step.from(), step.getPropertyName()))
                        .collect(Collectors.joining())
                : "";
    }

    @Override
    public int version() {
        return 3;
    }

    @Override
    public <T> ThrowingFunction<byte[], T> readerFor(Class<T> type) {
        return mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)::readValue;
    }
}
