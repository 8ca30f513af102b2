package io.leasehold.internal.partition.work;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells the actions of {@code forEach} apart, by their names if they have any. The class of a lambda isn't enough, because a helper may pass several tasks through
 * one lambda. The JDK has no API for the captured values, so they are read from its fields. If that is refused, the lambda equals
 * only itself.
 *
 * @param code the name; or the class of the action, and those of the tasks that it has captured
 * @param values all else that it has captured
 */
public record ActionId(List<Object> code, List<Object> values) {

    /** Equal objects may still be different, such as two empty lists for results. */
    private record Same(@Nullable Object value) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Same same && same.value == value;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(value);
        }
    }

    public static ActionId named(String name) {
        return new ActionId(List.of(name), List.of());
    }

    /** Whether it has captured a number, a text or another value that independent calls can have in common. */
    boolean hasArgument() {
        return values.stream()
                .map(value -> value instanceof Same same ? same.value : value)
                .anyMatch(value -> value == null || value instanceof Comparable);
    }

    public static ActionId of(Object action) {
        ActionId id = new ActionId(new ArrayList<>(), new ArrayList<>());
        id.add(action);
        return id;
    }

    private void add(Object task) {
        code.add(task.getClass());
        List<Field> captured =
                task.getClass().isSynthetic() ? List.of(task.getClass().getDeclaredFields()) : List.of();
        if (captured.isEmpty() || !captured.stream().allMatch(field -> addCaptured(task, field))) {
            values.add(new Same(task));
        }
    }

    private boolean addCaptured(Object lambda, Field field) {
        if (Modifier.isStatic(field.getModifiers()) || !field.trySetAccessible()) {
            return false;
        }
        try {
            Object value = field.get(lambda);
            if (value != null && isFunctional(field.getType())) {
                add(value);
            } else {
                values.add(value != null && field.getType().isPrimitive() ? value : new Same(value));
            }
            return true;
        } catch (IllegalAccessException e) {
            return false;
        }
    }

    private static boolean isFunctional(Class<?> type) {
        return type.isInterface()
                && type != Iterable.class
                && Stream.of(type.getMethods())
                                .filter(method -> Modifier.isAbstract(method.getModifiers()))
                                .count()
                        == 1;
    }
}
