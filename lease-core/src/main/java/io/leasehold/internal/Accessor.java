package io.leasehold.internal;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives Leasehold's other packages the internal object behind a public one, without a public getter. The public class
 * registers its package-private getter in a static initializer, which runs before it has any instance. Thread-safe.
 *
 * @param <T> the internal type
 */
public final class Accessor<T> {
    private volatile @Nullable Function<Object, T> getter;

    public <P> void register(Class<P> publicType, Function<P, T> getter) {
        this.getter = getter.compose(publicType::cast);
    }

    /** Takes an {@code Object}, so that the internal type doesn't depend on the public one. */
    public T get(Object publicObject) {
        return Objects.requireNonNull(getter).apply(publicObject);
    }
}
