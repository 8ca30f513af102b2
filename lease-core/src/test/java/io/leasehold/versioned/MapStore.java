package io.leasehold.versioned;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A back end in memory that records its calls. Tests override its methods to add faults. */
class MapStore implements VersionedStore {
    private final Map<String, VersionedValue> values = new TreeMap<>();
    private final List<String> calls = new ArrayList<>();

    @Override
    public @Nullable VersionedValue read(String key) throws Exception {
        synchronized (values) {
            calls.add("read " + key);
            return values.get(key);
        }
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception {
        if (bytes.length > sizeLimit()) {
            throw new IOException("The value is too large");
        }
        synchronized (values) {
            calls.add("write " + key);
            VersionedValue found = values.get(key);
            String version = found == null ? null : found.version();
            if (!accepts(version, expectedVersion)) {
                return null;
            }
            String next = versionAfter(version, bytes);
            values.put(key, new VersionedValue(bytes, next));
            return next;
        }
    }

    boolean accepts(@Nullable String found, @Nullable String expected) {
        return Objects.equals(found, expected);
    }

    String versionAfter(@Nullable String found, byte[] bytes) {
        return UUID.randomUUID().toString();
    }

    @Override
    public Optional<List<String>> list(String prefix) {
        return Optional.of(
                texts().keySet().stream().filter(key -> key.startsWith(prefix)).toList());
    }

    @Override
    public String location(String key) {
        return "map:" + key;
    }

    /** Writes as an operator would. */
    final void put(String key, String text) {
        synchronized (values) {
            values.put(
                    key,
                    new VersionedValue(text.getBytes(UTF_8), UUID.randomUUID().toString()));
        }
    }

    final void delete(String key) {
        synchronized (values) {
            values.remove(key);
        }
    }

    final Map<String, String> texts() {
        Map<String, String> texts = new TreeMap<>();
        synchronized (values) {
            values.forEach((key, value) -> texts.put(key, new String(value.bytes(), UTF_8)));
        }
        return texts;
    }

    /** Returns the calls since the last time. */
    final List<String> takeCalls() {
        synchronized (values) {
            List<String> taken = List.copyOf(calls);
            calls.clear();
            return taken;
        }
    }
}
