package io.leasehold.spring.pubsub;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.impl.NullsConstantProvider;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.module.SimpleModule;

/**
 * Lets Jackson 3 read a collection or a map into a final field, as Jackson 2 does. It would otherwise stay empty without an error.
 * Other final fields keep their values, because the class may have computed them.
 */
final class FinalCollections extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    private FinalCollections() {}

    /** Doesn't change the given mapper. */
    static ObjectMapper addedTo(ObjectMapper mapper) {
        try {
            return mapper.isEnabled(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                    ? mapper
                    : mapper.rebuild()
                            .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                            .addModule(new SimpleModule(FinalCollections.class.getName())
                                    .setDeserializerModifier(new FinalCollections()))
                            .build();
        } catch (UnsupportedOperationException subclass) {
            return mapper;
        }
    }

    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription.Supplier type, BeanDeserializerBuilder builder) {
        List<SettableBeanProperty> properties = new ArrayList<>();
        builder.getProperties().forEachRemaining(properties::add);
        properties.removeIf(property -> !isSkippedByDefault(property, config));
        for (SettableBeanProperty property : properties) {
            builder.removeProperty(property.getFullName());
            // A class with @JsonAnySetter gets the value there.
            if (builder.getAnySetter() == null) {
                if (property.getType().isContainerType()) {
                    builder.addProperty(property.withNullProvider(NullsConstantProvider.skipper()));
                } else {
                    builder.addIgnorable(property.getName());
                }
            }
        }
        return builder;
    }

    private static boolean isSkippedByDefault(SettableBeanProperty property, DeserializationConfig config) {
        return property.getMember() instanceof AnnotatedField field
                && Modifier.isFinal(field.getModifiers())
                && config.getAnnotationIntrospector().findNameForDeserialization(config, field) == null;
    }
}
