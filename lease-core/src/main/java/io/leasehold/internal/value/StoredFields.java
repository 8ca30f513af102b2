package io.leasehold.internal.value;

import io.leasehold.internal.value.RecordShape.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Compares the fields in stored JSON with those that a record and its nested types declare. Thread-safe. */
final class StoredFields {
    private final JsonMapper mapper;

    private final ClassValue<Map<JavaType, RecordShape>> shapes = new ClassValue<>() {
        @Override
        protected Map<JavaType, RecordShape> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    /**
     * A stored object that lacks a field of its type, and has an unknown one.
     *
     * @param hasKnownField without one, the object may have been a map, whose keys are data
     */
    record Rename(JavaType type, List<String> missing, List<String> unknown, boolean hasKnownField) {
        String describe() {
            return "the stored " + type.getRawClass().getSimpleName() + " lacks " + list("field", missing) + " and has "
                    + (hasKnownField ? list("unknown field", unknown) : "only unknown fields");
        }

        private static String list(String noun, List<String> names) {
            return "the " + noun + (names.size() == 1 ? " '" : "s '") + String.join("', '", names) + "'";
        }
    }

    private interface Visitor {
        void visit(JsonNode object, JavaType type, RecordShape shape, Set<String> ignored);
    }

    StoredFields(JsonMapper mapper) {
        this.mapper = mapper;
    }

    boolean hasNone(JsonNode json, Class<?> type) {
        List<Field> fields = shapeOf(mapper.constructType(type)).fields();
        return json.isObject() && !fields.isEmpty() && fields.stream().noneMatch(field -> field.isIn(json));
    }

    /** Judges by the declarations alone, so the result needs {@link #confirm}. */
    List<Rename> possibleRenames(JsonNode json, Class<?> root) {
        List<Rename> renames = new ArrayList<>();
        walk(json, mapper.constructType(root), Set.of(), (object, type, shape, ignored) -> {
            if (shape.takesOtherNames() || shape.known().containsAll(object.propertyNames())) {
                return;
            }
            List<String> unknown = object.propertyNames().stream()
                    .filter(name -> !shape.known().contains(name) && !ignored.contains(name))
                    .toList();
            List<String> missing = shape.fields().stream()
                    .filter(field -> !field.isIn(object))
                    .map(Field::name)
                    .toList();
            if (!unknown.isEmpty() && !missing.isEmpty()) {
                renames.add(new Rename(
                        type, missing, unknown, missing.size() < shape.fields().size()));
            }
        });
        return renames;
    }

    /**
     * Annotations and serializers can add and omit any name. So a field is missing only if the value that was read writes it,
     * and a name is unknown only if that value doesn't write it.
     */
    List<Rename> confirm(List<Rename> renames, Object value) {
        Map<JavaType, Set<String>> written = new HashMap<>();
        walk(
                mapper.readTree(mapper.writeValueAsString(value)),
                mapper.constructType(value.getClass()),
                Set.of(),
                (object, type, shape, ignored) ->
                        written.computeIfAbsent(type, first -> new HashSet<>()).addAll(object.propertyNames()));
        return renames.stream()
                .filter(rename -> {
                    Set<String> names = written.get(rename.type());
                    // A constructor may have dropped the object for its missing field.
                    return names == null
                            || (rename.missing().stream().anyMatch(names::contains)
                                    && !names.containsAll(rename.unknown()));
                })
                .toList();
    }

    /** Jackson's path, such as {@code lines[].price}. A name that no class declares is data, and appears as {@code *}. */
    String pathOf(JacksonException failure) {
        StringBuilder path = new StringBuilder();
        for (JacksonException.Reference step : failure.getPath()) {
            String name = step.getPropertyName();
            if (name == null) {
                path.append("[]");
            } else {
                Object owner = step.from();
                path.append(path.isEmpty() ? "" : ".").append(owner != null && declares(owner, name) ? name : "*");
            }
        }
        return path.toString();
    }

    private boolean declares(Object owner, String name) {
        JavaType type = mapper.constructType(owner instanceof Class<?> given ? given : owner.getClass());
        return !type.isContainerType() && shapeOf(type).known().contains(name);
    }

    private void walk(JsonNode json, JavaType type, Set<String> ignored, Visitor visitor) {
        if (type.isReferenceType()) {
            walk(json, type.getContentType(), ignored, visitor);
        } else if (type.isContainerType()) {
            json.forEach(element -> walk(element, type.getContentType(), ignored, visitor));
        } else if (json.isObject()) {
            RecordShape shape = shapeOf(type);
            visitor.visit(json, type, shape, ignored);
            for (Field field : shape.fields()) {
                JavaType nested = field.type();
                if (nested != null) {
                    field.names().forEach(name -> walk(json.path(name), nested, field.ignored(), visitor));
                }
            }
        }
    }

    private RecordShape shapeOf(JavaType type) {
        return shapes.get(type.getRawClass())
                .computeIfAbsent(type, unknown -> RecordShape.of(unknown, mapper.deserializationConfig()));
    }
}
