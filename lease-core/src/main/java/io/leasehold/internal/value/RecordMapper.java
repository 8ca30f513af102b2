package io.leasehold.internal.value;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.LogicalType;

/**
 * Stores a record as JSON. Reading tolerates missing and unknown fields, but converts no types. The mapper is built
 * when this class is first used. Its settings are the stored format. Thread-safe.
 */
final class RecordMapper {
    static final RecordMapper INSTANCE = new RecordMapper();

    private final JsonMapper mapper = JsonMapper.builder()
            .annotationIntrospector(new Annotations())
            .addModule(new SimpleModule()
                    .addDeserializer(Instant.class, new IsoInstant())
                    .addDeserializer(Object.class, new Untyped())
                    .addAbstractTypeMapping(Set.class, LinkedHashSet.class)
                    .setDeserializerModifier(new AddedPrimitives()))
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
            .withCoercionConfig(
                    LogicalType.Textual,
                    text -> text.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                            .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                            .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
            .defaultLeniency(false)
            .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
            .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .build();

    private final ClassValue<Set<String>> fields = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            return fieldsOf(mapper.constructType(type));
        }
    };

    private RecordMapper() {}

    /** The text and the record don't match. The message gives the reason, and never quotes a value. */
    static final class MismatchException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        MismatchException(String reason) {
            super(reason);
        }
    }

    Object read(String json, Class<?> type) {
        Set<String> known = Set.of();
        try {
            known = fields.get(type);
            JsonNode tree = mapper.readTree(json);
            // Otherwise any object would be read as a record of zeros, and the work would begin again.
            if (tree.isObject() && !known.isEmpty() && known.stream().noneMatch(tree::has)) {
                throw new MismatchException("the JSON has none of the record's fields");
            }
            Object value = mapper.readValue(json, type);
            if (value == null) {
                throw new MismatchException("the JSON is null");
            }
            return value;
        } catch (JacksonException e) {
            throw mismatch(e, known);
        }
    }

    /** Reads the text back, because a checkpoint that can't be read would stop every later leader. */
    String write(Object value) {
        try {
            String json = mapper.writeValueAsString(value);
            Object copy = read(json, value.getClass());
            // A record with an array never equals its copy.
            if (!copy.equals(value) && !mapper.writeValueAsString(copy).equals(json)) {
                throw new MismatchException("a field would change");
            }
            return json;
        } catch (JacksonException e) {
            throw mismatch(e, Set.of());
        }
    }

    private static MismatchException mismatch(JacksonException failure, Set<String> known) {
        String field =
                failure.getPath().isEmpty() ? null : failure.getPath().get(0).getPropertyName();
        String where = field != null && known.contains(field) ? " in the field '" + field + "'" : "";
        return new MismatchException(failure.getClass().getSimpleName() + where);
    }

    /** The names in the JSON, which annotations can change. */
    private Set<String> fieldsOf(JavaType type) {
        DeserializationConfig config = mapper.deserializationConfig();
        ClassIntrospector classes = config.classIntrospectorInstance().forOperation(config);
        Set<String> names = new HashSet<>();
        for (BeanPropertyDefinition field : classes.introspectForDeserialization(
                        type, classes.introspectClassAnnotations(type))
                .findProperties()) {
            if (field.hasConstructorParameter()) {
                names.add(field.getName());
                List<PropertyName> aliases =
                        config.getAnnotationIntrospector().findPropertyAliases(config, field.getConstructorParameter());
                if (aliases != null) {
                    aliases.forEach(alias -> names.add(alias.getSimpleName()));
                }
            }
        }
        return names;
    }

    private static final class Annotations extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        /** Ignores {@code @JsonInclude}, which could leave a record without any field. */
        @Override
        public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
            return JsonInclude.Value.empty();
        }

        /** Ignores {@code @JsonTypeInfo}, so that the stored text never selects a subtype. */
        @Override
        public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(MapperConfig<?> config, Annotated annotated) {
            return null;
        }
    }

    /** Jackson would read any number as seconds, and an empty string as null. */
    private static final class IsoInstant extends ValueDeserializer<Instant> {
        @Override
        public Instant deserialize(JsonParser parser, DeserializationContext context) {
            return Instant.parse(parser.getString());
        }
    }

    /** In a field of type {@code Object} or {@code T}, a Long would come back as an Integer, and a record as a map. */
    private static final class Untyped extends ValueDeserializer<Object> {
        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) {
            return context.reportBadDefinition(Object.class, "The field has no concrete type");
        }
    }

    /** Reads a missing primitive as zero, and still refuses null. Jackson 3.0 has one setting for both. */
    private static final class AddedPrimitives extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription.Supplier type, ValueDeserializer<?> deserializer) {
            return type.getBeanClass().isPrimitive() ? new ZeroIfMissing(deserializer) : deserializer;
        }
    }

    private static final class ZeroIfMissing extends DelegatingDeserializer {
        ZeroIfMissing(ValueDeserializer<?> primitive) {
            super(primitive);
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> primitive) {
            return new ZeroIfMissing(primitive);
        }

        @Override
        public Object getAbsentValue(DeserializationContext context) {
            return getEmptyValue(context);
        }
    }
}
