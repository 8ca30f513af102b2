package io.leasehold.internal.value;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.util.NameTransformer;

/**
 * The fields that Jackson reads for a record, or for a class in it.
 *
 * @param known also has the ignored names, and those that are only written, such as "first" for {@code isFirst()}
 * @param takesOtherNames whether the application's code decides what a stored name means
 */
record RecordShape(List<Field> fields, Set<String> known, boolean takesOtherNames) {
    private static final RecordShape OPAQUE = new RecordShape(List.of(), Set.of(), true);

    /**
     * One field.
     *
     * @param names the name that is written, and then the aliases
     * @param type null if the application's code reads the value
     * @param ignored the names to ignore in the value
     */
    record Field(List<String> names, @Nullable JavaType type, Set<String> ignored) {
        String name() {
            return names.get(0);
        }

        boolean isIn(JsonNode object) {
            return names.stream().anyMatch(object::has);
        }

        private Field renamed(NameTransformer prefix) {
            return new Field(names.stream().map(prefix::transform).toList(), type, ignored);
        }
    }

    static RecordShape of(JavaType type, DeserializationConfig config) {
        try {
            ClassIntrospector classes = config.classIntrospectorInstance().forOperation(config);
            return of(classes.introspectForDeserialization(type, classes.introspectClassAnnotations(type)), config);
        } catch (IllegalArgumentException | IllegalStateException e) {
            // A class with a deserializer of its own needn't be a valid bean.
            return OPAQUE;
        }
    }

    private static RecordShape of(BeanDescription bean, DeserializationConfig config) {
        List<Field> fields = new ArrayList<>();
        Set<String> known = new HashSet<>(ignoredBy(bean.getClassInfo()));
        boolean custom = hasCustomReader(bean, config);
        boolean takesOtherNames = custom || bean.findAnySetterAccessor() != null || ignoresCase(bean.getClassInfo());
        for (BeanPropertyDefinition property : bean.findProperties()) {
            known.add(property.getName());
            AnnotatedMember member = bean.isRecordType() ? property.getConstructorParameter() : property.getMutator();
            if (member == null || bean.getIgnoredPropertyNames().contains(property.getName())) {
                continue;
            }
            takesOtherNames |= member.hasAnnotation(JsonAnySetter.class);
            Field field = field(property, member, custom, config);
            NameTransformer prefix = config.getAnnotationIntrospector().findUnwrappingNameTransformer(config, member);
            if (prefix == null) {
                fields.add(field);
            } else {
                JavaType type = field.type();
                RecordShape inner = type == null || type.getContentType() != null ? OPAQUE : of(type, config);
                inner.fields.forEach(each -> fields.add(each.renamed(prefix)));
                inner.known.forEach(name -> known.add(prefix.transform(name)));
                takesOtherNames |= inner.takesOtherNames;
            }
        }
        fields.forEach(field -> known.addAll(field.names()));
        known.addAll(bean.getIgnoredPropertyNames());
        return new RecordShape(fields, known, takesOtherNames);
    }

    private static Field field(
            BeanPropertyDefinition property, AnnotatedMember member, boolean custom, DeserializationConfig config) {
        AnnotationIntrospector annotations = config.getAnnotationIntrospector();
        List<String> names = new ArrayList<>(List.of(property.getName()));
        var aliases = annotations.findPropertyAliases(config, member);
        if (aliases != null) {
            aliases.forEach(alias -> names.add(alias.getSimpleName()));
        }
        // The type of a setter is its result.
        JavaType declared = member instanceof AnnotatedMethod setter ? setter.getParameterType(0) : member.getType();
        JavaType type = custom || namesCustomReader(member, config)
                ? null
                : annotations.refineDeserializationType(config, member, declared);
        return new Field(names, type, ignoredBy(member));
    }

    private static boolean hasCustomReader(BeanDescription bean, DeserializationConfig config) {
        AnnotatedClass type = bean.getClassInfo();
        return namesCustomReader(type, config)
                || config.getAnnotationIntrospector().findPOJOBuilder(config, type) != null
                || !bean.getPotentialCreators().getExplicitDelegating().isEmpty();
    }

    private static boolean namesCustomReader(Annotated annotated, DeserializationConfig config) {
        AnnotationIntrospector annotations = config.getAnnotationIntrospector();
        return annotations.findDeserializer(config, annotated) != null
                || annotations.findContentDeserializer(config, annotated) != null
                || annotations.findDeserializationConverter(config, annotated) != null
                || (annotated instanceof AnnotatedMember member
                        && annotations.findDeserializationContentConverter(config, member) != null);
    }

    private static boolean ignoresCase(AnnotatedClass type) {
        JsonFormat format = type.getAnnotation(JsonFormat.class);
        return format != null && List.of(format.with()).contains(JsonFormat.Feature.ACCEPT_CASE_INSENSITIVE_PROPERTIES);
    }

    /** Many records have {@code ignoreUnknown} out of habit, so only a listed name counts. */
    private static Set<String> ignoredBy(Annotated annotated) {
        JsonIgnoreProperties ignored = annotated.getAnnotation(JsonIgnoreProperties.class);
        return ignored == null ? Set.of() : Set.copyOf(List.of(ignored.value()));
    }
}
