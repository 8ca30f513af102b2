package io.leasehold.spring.endpoint;

import java.util.Set;

/**
 * The names of an operation's path variables and conditions. The actuator merges them with the posted fields, so equal
 * names would collide. To prevent that, the filter escapes such a field with a leading underscore, and {@link Posted}
 * removes it again.
 */
record Selectors(Set<String> names) {
    private static final String ESCAPE = "_";

    Selectors(String... names) {
        this(Set.of(names));
    }

    boolean contains(String key) {
        return names.contains(key);
    }

    /** Also true for a key that already looks escaped, so that unescaping restores it. */
    boolean needsEscape(String key) {
        int start = 0;
        while (key.startsWith(ESCAPE, start)) {
            start++;
        }
        return contains(key.substring(start));
    }

    String escape(String key) {
        return needsEscape(key) ? ESCAPE + key : key;
    }

    String unescape(String key) {
        return key.startsWith(ESCAPE) && needsEscape(key) ? key.substring(1) : key;
    }
}
