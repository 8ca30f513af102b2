package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.annotation.JacksonInject;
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
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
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
        follow(context.constructType(type), true);
    }

    /** The types that the mapper can't read. */
    Set<String> unreadable() {
        return unreadable;
    }

    /** Whether a class leaves it to the mapper what an unknown field means. */
    boolean mindsUnknownFields() {
        return mindsUnknownFields;
    }

    /** @param isCreated whether the mapper has to create the value itself if a message contains it */
    private void follow(JavaType type, boolean isCreated) {
        try {
            if (seen.add(List.of(type, isCreated))) {
                follow(context.findContextualValueDeserializer(type, null), isCreated);
            }
        } catch (JsonMappingException e) {
            unreadable.add(e.getOriginalMessage());
        }
    }

    private void follow(@Nullable JsonDeserializer<?> reader, boolean isCreated) {
        if (reader == null || !seen.add(List.of(reader, isCreated))) {
            return;
        }
        if (reader instanceof UnsupportedTypeDeserializer) {
            unreadable.add(reader.handledType().getName());
        } else if (reader instanceof ContainerDeserializerBase<?> container) {
            follow(container.getContentDeserializer(), isCreated && !isPolymorphic(container.getContentType()));
        } else if (reader instanceof ReferenceTypeDeserializer<?> reference) {
            JavaType content = reference.getValueType().getReferencedType();
            follow(content, isCreated && !isPolymorphic(content));
        } else if (reader instanceof BeanDeserializerBase bean) {
            followFields(bean, isCreated);
        } else if (reader instanceof AbstractDeserializer) {
            mindsUnknownFields |= PayloadClasses.subtypes(reader.handledType()).isEmpty();
        }
        PayloadClasses.subtypes(reader.handledType())
                .forEach(subtype -> follow(context.constructType(subtype), isCreated));
    }

    private static boolean isPolymorphic(@Nullable JavaType content) {
        return content != null && content.getTypeHandler() != null;
    }

    private void followFields(BeanDeserializerBase bean, boolean isCreated) {
        BeanDescription description = context.getConfig().introspect(bean.getValueType());
        JsonIgnoreProperties.Value ignored =
                context.getConfig().getDefaultPropertyIgnorals(bean.handledType(), description.getClassInfo());
        mindsUnknownFields |=
                (ignored == null || !ignored.getIgnoreUnknown()) && description.findAnySetterAccessor() == null;
        if ((bean.handledType() == root || (isCreated && needsOnlyParameterNames(bean)))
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
                follow(property.getValueDeserializer(), isCreated && createsItsValue(property));
            }
        });
        for (BeanPropertyDefinition property : description.findProperties()) {
            AnnotatedMember member = property.getPrimaryMember();
            if (member != null && context.getAnnotationIntrospector().findUnwrappingNameTransformer(member) != null) {
                follow(property.getPrimaryType(), isCreated && isSet(member));
            }
        }
    }

    /** Otherwise the module wouldn't help, and a nested class may never be sent, or be created in another way. */
    private boolean needsOnlyParameterNames(BeanDeserializerBase bean) {
        return context.getConfig().getProblemHandlers() == null
                && bean.getObjectIdReader() == null
                && !ClassUtil.isNonStaticInnerClass(bean.handledType())
                && Stream.of(bean.handledType().getDeclaredConstructors())
                        .flatMap(constructor -> Stream.of(constructor.getParameters()))
                        .anyMatch(Parameter::isNamePresent);
    }

    /** False if the property's value may exist already, or be of a subclass that the message names. */
    private static boolean createsItsValue(SettableBeanProperty property) {
        return property.getMember() != null
                && isSet(property.getMember())
                && property.getMetadata().getMergeInfo() == null
                && property.getAnnotation(JacksonInject.class) == null
                && !property.hasValueTypeDeserializer();
    }

    /** Jackson also writes to final fields and to the collections of getters, but those usually have derived values. */
    private static boolean isSet(AnnotatedMember member) {
        return member instanceof AnnotatedField field
                ? !Modifier.isFinal(field.getModifiers())
                : !(member instanceof AnnotatedMethod method) || method.getParameterCount() > 0;
    }
}
