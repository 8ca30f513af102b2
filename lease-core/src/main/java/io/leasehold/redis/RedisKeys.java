package io.leasehold.redis;

import java.nio.charset.StandardCharsets;

/**
 * The keys and the channel of one lease. The lease's name is their hash tag, so they share a slot. Braces and percent
 * signs in the name are percent-encoded.
 */
final class RedisKeys {
    private final String start;

    RedisKeys(String prefix, String name) {
        if (name.isBlank()) {
            throw new IllegalArgumentException("A lease needs a name");
        }
        start = prefix + '{' + encoded(name) + "}:";
    }

    String lease() {
        return start + "lease";
    }

    String state() {
        return start + "state";
    }

    String channel() {
        return start + "changes";
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String encoded(String name) {
        return name.replace("%", "%25").replace("{", "%7B").replace("}", "%7D");
    }
}
