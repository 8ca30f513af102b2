package io.leasehold.spring.pubsub.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;

/** Inspects a payload's classes by reflection. Both versions of Jackson share the annotations that this class imports. */
final class PayloadClasses {
    private static final Set<String> FOR_WRITING = Set.of("JsonSerialize", "JsonAppend");

    private PayloadClasses() {}

    static String annotationPackage(int version) {
        return version == 2 ? "com.fasterxml.jackson.databind.annotation" : "tools.jackson.databind.annotation";
    }

    /** The annotations for reading that the type, or a class in it, has only from the other version. */
    static List<String> annotationsIgnoredBy(int version, Class<?> root) {
        return reachable(ResolvableType.forClass(root), new HashSet<>())
                .distinct()
                .flatMap(type -> annotations(type, version == 2 ? 3 : 2)
                        .filter(name -> annotations(type, version).noneMatch(name::equals))
                        .map(name -> "@" + name + " in " + type.getName()))
                .toList();
    }

    /** One step of a path. A name that the owner doesn't declare is data, such as a map's key, and becomes {@code *}. */
    static String step(@Nullable Object owner, @Nullable String name) {
        if (name == null) {
            return "[]";
        }
        Class<?> type = owner instanceof Class<?> given ? given : owner == null ? Object.class : owner.getClass();
        return !Map.class.isAssignableFrom(type) && elements(type).anyMatch(each -> declares(each, name))
                ? "." + name
                : ".*";
    }

    static List<Class<?>> subtypes(@Nullable Class<?> type) {
        return Stream.ofNullable(type == null ? null : type.getAnnotation(JsonSubTypes.class))
                .flatMap(all -> Stream.of(all.value()))
                .<Class<?>>map(JsonSubTypes.Type::value)
                .toList();
    }

    /** A naming strategy only changes the case and the separators. */
    private static boolean declares(AnnotatedElement element, String name) {
        JsonProperty property = element.getAnnotation(JsonProperty.class);
        return (property != null && property.value().equals(name))
                || (element instanceof Field field
                        && field.getName().replace("_", "").equalsIgnoreCase(name.replaceAll("[-_.]", "")));
    }

    private static Stream<String> annotations(Class<?> type, int version) {
        return elements(type)
                .flatMap(element -> MergedAnnotations.from(element).stream())
                .filter(annotation -> annotation.getType().getPackageName().equals(annotationPackage(version)))
                .map(annotation -> annotation.getType().getSimpleName())
                .filter(name -> !FOR_WRITING.contains(name))
                .distinct();
    }

    private static Stream<Class<?>> reachable(ResolvableType type, Set<Type> seen) {
        if (!seen.add(type.getType())) {
            return Stream.empty();
        }
        Class<?> raw = type.toClass();
        Stream<ResolvableType> fields = elements(raw)
                .filter(each -> each instanceof Field field
                        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                        && !field.isAnnotationPresent(JsonIgnore.class))
                .map(field -> ResolvableType.forField((Field) field, raw));
        Stream<ResolvableType> parts = Stream.of(
                        fields,
                        Stream.of(type.getGenerics()),
                        Stream.of(type.getSuperType().getGenerics()),
                        Stream.of(type.getComponentType()),
                        subtypes(raw).stream().map(ResolvableType::forClass))
                .flatMap(each -> each);
        return Stream.concat(Stream.of(raw), parts.flatMap(part -> reachable(part, seen)));
    }

    /** The class and its supertypes outside the JDK, with their members and parameters. */
    private static Stream<AnnotatedElement> elements(@Nullable Class<?> type) {
        if (type == null || type.getPackageName().startsWith("java.")) {
            return Stream.empty();
        }
        try {
            return Stream.<Stream<? extends AnnotatedElement>>of(
                            Stream.of(type),
                            Stream.of(type.getDeclaredFields()),
                            Stream.<Executable>concat(
                                            Stream.of(type.getDeclaredMethods()),
                                            Stream.of(type.getDeclaredConstructors()))
                                    .flatMap(each -> Stream.concat(Stream.of(each), Stream.of(each.getParameters()))),
                            elements(type.getSuperclass()),
                            Stream.of(type.getInterfaces()).flatMap(PayloadClasses::elements))
                    .flatMap(each -> each);
        } catch (LinkageError e) {
            // A private field's class can need an absent library, and Jackson never looks at it.
            return Stream.empty();
        }
    }
}
