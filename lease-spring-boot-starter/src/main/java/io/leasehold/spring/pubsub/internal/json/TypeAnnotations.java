package io.leasehold.spring.pubsub.internal.json;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;

/** The annotations in a payload's class, and in the classes of its fields. Each version of Jackson ignores those of the other. */
final class TypeAnnotations {
    private static final Set<String> FOR_WRITING = Set.of("JsonSerialize", "JsonAppend");

    private final Set<Class<?>> found = new HashSet<>();
    private final boolean everywhere;

    private TypeAnnotations(Class<?> type, boolean everywhere) {
        this.everywhere = everywhere;
        collect(ResolvableType.forClass(type), new HashSet<>());
    }

    /** Those on classes, fields and methods, which decide on the mapper. */
    static TypeAnnotations ofMembers(Class<?> type) {
        return new TypeAnnotations(type, false);
    }

    /** Also those on interfaces and on the parameters of constructors. */
    static TypeAnnotations all(Class<?> type) {
        return new TypeAnnotations(type, true);
    }

    boolean contain(Class<?> annotation) {
        return found.contains(annotation);
    }

    boolean containAnyOf(int version) {
        return namesOf(version).findAny().isPresent();
    }

    /** The simple names of those that affect reading. */
    Set<String> forReading(int version) {
        return namesOf(version)
                .filter(name -> !FOR_WRITING.contains(name))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Stream<String> namesOf(int version) {
        String inPackage =
                version == 2 ? "com.fasterxml.jackson.databind.annotation" : "tools.jackson.databind.annotation";
        return found.stream()
                .filter(each -> each.getPackageName().equals(inPackage))
                .map(Class::getSimpleName);
    }

    private void collect(ResolvableType type, Set<Type> seen) {
        if (!seen.add(type.getType())) {
            return;
        }
        List<ResolvableType> parts = new ArrayList<>(List.of(type.getGenerics()));
        Class<?> raw = type.toClass();
        if (type.isArray()) {
            parts.add(type.getComponentType());
        } else if (!raw.getPackageName().startsWith("java.")) {
            add(raw);
            add(raw.getDeclaredFields());
            add(raw.getDeclaredMethods());
            parts.add(type.getSuperType());
            Stream.of(raw.getDeclaredFields())
                    .filter(field ->
                            !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers()))
                    .forEach(field -> parts.add(ResolvableType.forField(field)));
            if (everywhere) {
                add(raw.getInterfaces());
                Stream.of(raw.getDeclaredConstructors()).forEach(constructor -> add(constructor.getParameters()));
            }
        }
        parts.forEach(part -> collect(part, seen));
    }

    private void add(AnnotatedElement... elements) {
        Stream.of(elements)
                .flatMap(element -> Stream.of(element.getAnnotations()))
                .forEach(annotation -> found.add(annotation.annotationType()));
    }
}
