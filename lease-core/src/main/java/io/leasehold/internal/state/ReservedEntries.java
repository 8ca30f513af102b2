package io.leasehold.internal.state;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The entries of a state that belong to Leasehold. The application doesn't see them, and a replacement of the state keeps them. */
public final class ReservedEntries {
    public static final String PREFIX = "@leasehold/";

    private ReservedEntries() {}

    static boolean isReserved(@Nullable Object key) {
        return key instanceof String text && text.startsWith(PREFIX);
    }

    static void requireNone(Set<String> keys) {
        for (String key : keys) {
            if (isReserved(key)) {
                throw new IllegalArgumentException(
                        "Keys that begin with " + PREFIX + " are reserved for Leasehold. Choose another key");
            }
        }
    }

    /** An unmodifiable view, so that reading one entry doesn't copy the others. */
    public static Map<String, String> hide(Map<String, String> all) {
        return Collections.unmodifiableMap(new AbstractMap<String, String>() {
            private volatile @Nullable Set<Entry<String, String>> visible;

            @Override
            public @Nullable String get(Object key) {
                return isReserved(key) ? null : all.get(key);
            }

            @Override
            public boolean containsKey(Object key) {
                return get(key) != null;
            }

            @Override
            public Set<Entry<String, String>> entrySet() {
                Set<Entry<String, String>> entries = visible;
                if (entries == null) {
                    // A set of entries would be slow, because all whose key equals their value have one hash code.
                    Map<String, String> copy = new LinkedHashMap<>(all);
                    copy.keySet().removeIf(ReservedEntries::isReserved);
                    entries = copy.entrySet();
                    visible = entries;
                }
                return entries;
            }
        });
    }
}
