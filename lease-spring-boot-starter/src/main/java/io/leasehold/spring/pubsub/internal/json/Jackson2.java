package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
        // Spring's builder turns both features off, so its mappers are strict only on request.
        if (config.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                && config.isEnabled(MapperFeature.DEFAULT_VIEW_INCLUSION)
                && config.getProblemHandlers() == null
                && !strictByProperty) {
            problems.put(
                    "the Jackson 2 mapper bean refuses unknown fields, although no property asks for that",
                    "Disable the bean's FAIL_ON_UNKNOWN_PROPERTIES.");
        }
        try {
            requireSupport(
                    type,
                    ((DefaultDeserializationContext) mapper.getDeserializationContext()).createDummyInstance(config),
                    new HashSet<>());
        } catch (JsonMappingException e) {
            problems.put(
                    "the Jackson 2 mapper bean can't read a type in it (" + e.getOriginalMessage() + ")",
                    "Register the missing module with the bean, such as jackson-datatype-jsr310 for java.time.");
        }
        return problems;
    }

    private static void requireSupport(Class<?> type, DeserializationContext context, Set<Object> seen)
            throws JsonMappingException {
        if (seen.add(type)) {
            requireSupport(context.findContextualValueDeserializer(context.constructType(type), null), context, seen);
        }
    }

    /** Follows the mapper's own deserializers, so that ignored fields and custom deserializers need no module. */
    private static void requireSupport(
            @Nullable JsonDeserializer<?> reader, DeserializationContext context, Set<Object> seen)
            throws JsonMappingException {
        if (reader == null || !seen.add(reader)) {
            return;
        }
        if (reader instanceof UnsupportedTypeDeserializer) {
            throw JsonMappingException.from(context, reader.handledType().getName());
        } else if (reader instanceof ContainerDeserializerBase<?> container) {
            requireSupport(container.getContentDeserializer(), context, seen);
        } else if (reader instanceof BeanDeserializerBase bean) {
            for (var properties = bean.properties(); properties.hasNext(); ) {
                var property = properties.next();
                if (!property.isIgnorable()) {
                    requireSupport(property.getValueDeserializer(), context, seen);
                }
            }
        }
        for (Class<?> subtype : PayloadClasses.subtypes(reader.handledType())) {
            requireSupport(subtype, context, seen);
        }
    }
}
