package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the deserializers with which a Jackson 2 mapper would read a type, so that ignored fields and custom
 * deserializers need no module. Used once.
 */
final class Jackson2Readers {
    private final DeserializationContext context;
    private final Class<?> root;
    private final boolean knowsParameterNames;
    private final Set<Object> seen = new HashSet<>();
    private final Set<String> unreadable = new LinkedHashSet<>();
    private boolean mindsUnknownFields;

    Jackson2Readers(ObjectMapper mapper, Class<?> type) {
        context = ((DefaultDeserializationContext) mapper.getDeserializationContext())
                .createDummyInstance(mapper.getDeserializationConfig());
        knowsParameterNames = mapper.getRegisteredModuleIds().stream()
                .anyMatch(id -> id.toString().toLowerCase(Locale.ROOT).matches(".*parameter-?names.*"));
        root = type;
        follow(context.constructType(type));
    }

    /** The types that the mapper can't read. */
    Set<String> unreadable() {
        return unreadable;
    }

    /** Whether a class leaves it to the mapper what an unknown field means. */
    boolean mindsUnknownFields() {
        return mindsUnknownFields;
    }

    private void follow(JavaType type) {
        try {
            if (seen.add(type)) {
                follow(context.findContextualValueDeserializer(type, null));
            }
        } catch (JsonMappingException e) {
            unreadable.add(e.getOriginalMessage());
        }
    }

    private void follow(@Nullable JsonDeserializer<?> reader) {
        if (reader == null || !seen.add(reader)) {
            return;
        }
        if (reader instanceof UnsupportedTypeDeserializer) {
            unreadable.add(reader.handledType().getName());
        } else if (reader instanceof ContainerDeserializerBase<?> container) {
            follow(container.getContentDeserializer());
        } else if (reader instanceof ReferenceTypeDeserializer<?> reference) {
            follow(reference.getValueType().getReferencedType());
        } else if (reader instanceof BeanDeserializerBase bean) {
            followFields(bean);
        } else if (reader instanceof AbstractDeserializer) {
            mindsUnknownFields |= PayloadClasses.subtypes(reader.handledType()).isEmpty();
        }
        PayloadClasses.subtypes(reader.handledType()).forEach(subtype -> follow(context.constructType(subtype)));
    }

    private void followFields(BeanDeserializerBase bean) {
        BeanDescription description = context.getConfig().introspect(bean.getValueType());
        JsonIgnoreProperties.Value ignored =
                context.getConfig().getDefaultPropertyIgnorals(bean.handledType(), description.getClassInfo());
        mindsUnknownFields |=
                (ignored == null || !ignored.getIgnoreUnknown()) && description.findAnySetterAccessor() == null;
        // A nested class may never be sent, or be created in another way.
        if (bean.handledType() == root
                && !knowsParameterNames
                && !bean.getValueInstantiator().canInstantiate()
                && !bean.getValueInstantiator().canCreateFromBigDecimal()
                && !bean.getValueInstantiator().canCreateFromBigInteger()
                && !description.getClassAnnotations().has(JsonTypeInfo.class)) {
            unreadable.add("the constructor of " + bean.handledType().getName());
        }
        bean.properties().forEachRemaining(property -> {
            boolean hasOwnReader = property.getMember() != null
                    && context.getAnnotationIntrospector().findContentDeserializer(property.getMember()) != null;
            if (!property.isIgnorable() && !hasOwnReader) {
                follow(property.getValueDeserializer());
            }
        });
        for (BeanPropertyDefinition property : description.findProperties()) {
            AnnotatedMember member = property.getPrimaryMember();
            if (member != null && context.getAnnotationIntrospector().findUnwrappingNameTransformer(member) != null) {
                follow(property.getPrimaryType());
            }
        }
    }
}
