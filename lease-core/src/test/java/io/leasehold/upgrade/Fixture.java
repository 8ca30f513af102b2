package io.leasehold.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * What a release stored, recorded by {@code FixtureRecorder}: two terms of the lease "orders", and four partitions named
 * "shards" if the release has partitions. All leases are released, and their ttl is an hour. MongoDB also has the state
 * "invoices", whose entries are still in a fence document.
 */
public final class Fixture {
    public static final String FORMAT_1 = "29346d7";
    public static final Map<String, String> ENTRIES =
            Map.of("last", "17", "Größe 注文", "naïve 🚀", "empty", "", "state", "\"a\"\\\n\t'b'");

    static final List<String> RELEASES = List.of(
            FORMAT_1,
            "a731130",
            "fef286d",
            "faf50a3",
            "5424208",
            "e2324a7",
            "0ef3d90",
            "f6ee733",
            "5dc533f",
            "60e9fae",
            "e514ea3",
            "f5cc67f",
            "dad51db",
            "f135868",
            "f41ae515");
    static final long EPOCH = 2;
    static final int PARTITIONS = 4;

    private Fixture() {}

    /** Whether the release has the store. */
    static boolean hasStore(String release, String store) {
        return !List.of("mongodb", "s3").contains(store) || RELEASES.indexOf(release) >= RELEASES.indexOf("fef286d");
    }

    /** The stored texts, by file name, key or object name. For a database, "schema" and "rows" are SQL. */
    public static Map<String, String> read(String release, String store) throws IOException {
        return JsonMapper.shared()
                .readValue(text(resource(release, store)), new TypeReference<TreeMap<String, String>>() {});
    }

    public static String resource(String release, String store) {
        return "/io/leasehold/upgrade/" + release + "/" + store + ".json";
    }

    static String text(String resource) throws IOException {
        try (InputStream in = requireNonNull(Fixture.class.getResourceAsStream(resource), resource)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
