package io.leasehold.spring.internal.setup;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;

/** Reads the private fields of other libraries. */
public final class PrivateFields {
    private PrivateFields() {}

    /**
     * Returns null if the object has no such field, as in another version of its library.
     *
     * @param path a field's name, or several with dots between them
     */
    public static @Nullable Object read(@Nullable Object owner, String path) {
        DirectFieldAccessor fields = owner == null ? null : new DirectFieldAccessor(owner);
        return fields != null && fields.isReadableProperty(path) ? fields.getPropertyValue(path) : null;
    }
}
