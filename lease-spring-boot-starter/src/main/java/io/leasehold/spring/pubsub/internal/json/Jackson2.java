package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.deser.BasicDeserializerFactory;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.PropertyBindingException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.leasehold.internal.Causes;
import io.leasehold.internal.value.JsonMismatch;
import io.leasehold.internal.value.JsonMismatch.Kind;
import io.leasehold.internal.value.JsonMismatch.Step;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.databind.json.JsonMapper;

/** All use of Jackson 2, which is optional. The signatures have none of its types, so that callers load without it. */
final class Jackson2 {
    static final Class<?> MAPPER = ObjectMapper.class;

    private Jackson2() {}

    static boolean readsJson(Object mapper) {
        return "JSON".equals(((ObjectMapper) mapper).getFactory().getFormatName());
    }

    static @Nullable Object namingStrategy(Object mapper) {
        return ((ObjectMapper) mapper).getPropertyNamingStrategy();
    }

    /**
     * Doesn't change the mapper. The application may have declared it for another purpose, with Jackson's defaults.
     * These reject unknown fields and several types of the JDK, unlike those of Spring Boot and Jackson 3.
     *
     * @param strict whether the application has asked to reject unknown fields
     * @param annotated whether the type has annotations for reading that only this version knows
     */
    static <T> ThrowingFunction<byte[], T> reader(Object bean, Class<T> type, boolean strict, boolean annotated) {
        ObjectMapper own = (ObjectMapper) bean;
        boolean lenient = !strict && isStrictByDefault(own);
        ThrowingFunction<byte[], T> reader =
                orIfUnsupported(readerOf(own, type, lenient), () -> readerOf(withModules(own), type, lenient));
        // Jackson 3 needs no modules. It is strict here, because it doesn't know how the bean finds a type's fields.
        return annotated || !own.getRegisteredModuleIds().isEmpty()
                ? reader
                : orIfUnsupported(
                        reader,
                        () -> JsonMapper.shared()
                                        .readerFor(type)
                                        .with(tools.jackson.databind.DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                                ::readValue);
    }

    /** Adds no modules. Even with a lenient bean, it refuses a message in another naming strategy. */
    static <T> ThrowingFunction<byte[], T> readerWithoutFallbacks(Object bean, Class<T> type, boolean strict) {
        ObjectMapper own = (ObjectMapper) bean;
        boolean lenient = !own.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        return readerOf(own, type, lenient || (!strict && isStrictByDefault(own)));
    }

    /** Spring's builder turns both features off, so its mappers are strict only on request. */
    private static boolean isStrictByDefault(ObjectMapper mapper) {
        return mapper.isEnabled(MapperFeature.DEFAULT_VIEW_INCLUSION)
                && mapper.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    private static <T> ThrowingFunction<byte[], T> orIfUnsupported(
            ThrowingFunction<byte[], T> first, Supplier<ThrowingFunction<byte[], T>> second) {
        Supplier<ThrowingFunction<byte[], T>> once = SingletonSupplier.of(second);
        return json -> {
            try {
                return first.applyWithException(json);
            } catch (InvalidDefinitionException unsupported) {
                try {
                    return once.get().applyWithException(json);
                } catch (LinkageError withoutJackson3) {
                    throw unsupported;
                }
            }
        };
    }

    /** By default, this version would read the first of two objects, and drop the second. */
    private static <T> ThrowingFunction<byte[], T> readerOf(ObjectMapper mapper, Class<T> type, boolean lenient) {
        ObjectReader reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        // A handler of the application decides on unknown fields itself.
        if (!lenient || reader.getConfig().getProblemHandlers() != null) {
            return reader::readValue;
        }
        ObjectReader strict = reader.with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        return json -> strict.withHandler(new ExtraFields(json)).readValue(json);
    }

    /** A later module takes precedence, so the application's deserializers are added again. */
    @SuppressWarnings("serial")
    private static ObjectMapper withModules(ObjectMapper own) {
        List<Deserializers> custom = new ArrayList<>();
        if (own.getDeserializationContext().getFactory() instanceof BasicDeserializerFactory factory) {
            factory.getFactoryConfig().deserializers().forEach(each -> custom.add(0, each));
        }
        // The method copy() refuses most subclasses.
        return new ObjectMapper(own) {}.registerModule(adding(List.of(new Times())))
                .registerModules(ObjectMapper.findModules(ObjectMapper.class.getClassLoader()))
                .registerModule(adding(custom));
    }

    @SuppressWarnings("serial")
    private static SimpleModule adding(List<Deserializers> deserializers) {
        return new SimpleModule(UUID.randomUUID().toString()) {
            @Override
            public void setupModule(SetupContext context) {
                deserializers.forEach(context::addDeserializers);
            }
        };
    }

    private static final class ExtraFields extends DeserializationProblemHandler {
        private final byte[] json;

        ExtraFields(byte[] json) {
            this.json = json;
        }

        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context, JsonParser parser, JsonDeserializer<?> reader, Object bean, String name)
                throws IOException {
            parser.skipChildren();
            return !OtherNaming.explains(name, reader.getKnownPropertyNames(), json);
        }
    }

    /** Lets Jackson 3 read the types of {@code java.time} if the module for them isn't on the class path. */
    private static final class Times extends Deserializers.Base {
        @Override
        public @Nullable JsonDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription description) {
            return type.getRawClass().getPackageName().equals("java.time") ? new Time(type.getRawClass()) : null;
        }
    }

    private static final class Time extends JsonDeserializer<Object> implements ContextualDeserializer {
        private final Class<?> type;

        Time(Class<?> type) {
            this.type = type;
        }

        @Override
        public JsonDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty field)
                throws JsonMappingException {
            return field != null
                            && field.findPropertyFormat(context.getConfig(), type)
                                    .hasPattern()
                    ? context.reportBadDefinition(type, "A pattern needs jackson-datatype-jsr310")
                    : this;
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            String json = parser.currentToken().isNumeric()
                    ? parser.getText()
                    : context.readTree(parser).toString();
            return JsonMapper.shared().readValue(json, type);
        }
    }

    static Optional<JsonMismatch> mismatch(Throwable failure) {
        if (!(failure instanceof JsonProcessingException)) {
            return Optional.empty();
        }
        List<Step> path = failure instanceof JsonMappingException mapping
                ? mapping.getPath().stream()
                        .map(step -> new Step(step.getFrom(), step.getFieldName()))
                        .toList()
                : List.of();
        return Optional.of(new JsonMismatch(kindOf(failure), path));
    }

    private static Kind kindOf(Throwable failure) {
        if (Causes.include(failure, JsonParseException.class)) {
            return Kind.SYNTAX;
        } else if (Causes.include(failure, StreamConstraintsException.class)) {
            return Kind.LIMIT;
        } else if (failure instanceof PropertyBindingException) {
            return Kind.UNKNOWN_FIELD;
        } else if (failure instanceof InvalidDefinitionException) {
            return Kind.DEFINITION;
        }
        return failure instanceof ValueInstantiationException ? Kind.CONSTRUCTOR : Kind.FORM;
    }
}
