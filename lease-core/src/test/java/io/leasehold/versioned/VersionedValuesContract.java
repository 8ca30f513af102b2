package io.leasehold.versioned;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What the methods of a {@link VersionedStore} promise. Like Leasehold, it writes only JSON in UTF-8. */
abstract class VersionedValuesContract {
    private static final String KEY = "leases/orders";
    static final int WRITERS = 4;

    abstract VersionedStore newHandle();

    abstract void deleteKey(String key) throws Exception;

    abstract int rounds();

    private static byte[] json(String text) {
        return ("{\"text\":\"" + text + "\"}").getBytes(UTF_8);
    }

    private String write(String key, String text, @Nullable String expected) throws Exception {
        String version = newHandle().write(key, json(text), expected);
        assertThat(version).as("the result of a write whose condition holds").isNotNull();
        return Objects.requireNonNull(version);
    }

    private static void assertValue(@Nullable VersionedValue value, String text, String version) {
        assertThat(value).isNotNull();
        assertThat(Objects.requireNonNull(value).bytes()).isEqualTo(json(text));
        assertThat(value.version()).isEqualTo(version);
    }

    @Test
    void aMissingKeyIsReadAsNull() throws Exception {
        assertThat(newHandle().read(KEY)).isNull();
    }

    @Test
    void aReadReturnsTheBytesAndTheVersionOfTheLastWrite() throws Exception {
        VersionedStore reader = newHandle();
        String first = write(KEY, "Zoë 日本 \uD83D\uDE80", null);
        assertValue(reader.read(KEY), "Zoë 日本 \uD83D\uDE80", first);
        String second = write(KEY, "b", first);
        assertValue(reader.read(KEY), "b", second);
        assertThat(second).isNotEqualTo(first);
    }

    @Test
    void aSecondCreateIsRefused() throws Exception {
        String version = write(KEY, "a", null);
        assertThat(newHandle().write(KEY, json("b"), null)).isNull();
        assertValue(newHandle().read(KEY), "a", version);
    }

    @Test
    void aStaleVersionIsRefused() throws Exception {
        String stale = write(KEY, "a", null);
        String current = write(KEY, "b", stale);
        assertThat(newHandle().write(KEY, json("c"), stale)).isNull();
        assertValue(newHandle().read(KEY), "b", current);
    }

    @Test
    void anExpectedVersionOfAMissingKeyIsRefused() throws Exception {
        String version = write(KEY, "a", null);
        deleteKey(KEY);
        assertThat(newHandle().write(KEY, json("b"), version)).isNull();
        assertThat(newHandle().read(KEY)).isNull();
    }

    @Test
    void noVersionReturnsWithOtherBytesAfterADeletion() throws Exception {
        List<String> versions = new ArrayList<>();
        for (int life = 0; life < 3; life++) {
            String version = null;
            for (int i = 0; i < 3; i++) {
                version = write(KEY, life + "-" + i, version);
                versions.add(version);
            }
            deleteKey(KEY);
        }
        assertThat(versions).doesNotHaveDuplicates();
    }

    @Test
    void oneOfManyRacingCreatesWins() throws Exception {
        List<VersionedStore> writers = writers();
        for (int round = 0; round < rounds(); round++) {
            race(writers, KEY + "-" + round, round, null);
        }
    }

    @Test
    void oneOfManyRacingReplacementsWins() throws Exception {
        List<VersionedStore> writers = writers();
        String version = write(KEY, "first", null);
        for (int round = 0; round < rounds(); round++) {
            version = race(writers, KEY, round, version);
        }
    }

    private List<VersionedStore> writers() {
        List<VersionedStore> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(newHandle());
        }
        return writers;
    }

    /** Returns the winner's version. */
    private static String race(List<VersionedStore> writers, String key, int round, @Nullable String expected)
            throws Exception {
        List<Callable<Optional<String>>> writes = new ArrayList<>();
        for (VersionedStore writer : writers) {
            byte[] bytes = json(round + "-" + writes.size());
            writes.add(() -> Optional.ofNullable(writer.write(key, bytes, expected)));
        }
        Race race = new Race();
        try {
            List<Optional<String>> results = race.run(writes);
            List<String> won = results.stream().flatMap(Optional::stream).toList();
            assertThat(won).as("the writes that succeeded").hasSize(1);
            int winner = results.indexOf(Optional.of(won.get(0)));
            assertValue(writers.get(0).read(key), round + "-" + winner, won.get(0));
            return won.get(0);
        } finally {
            race.end();
        }
    }

    @Test
    void similarKeysHaveTheirOwnValuesAndLocations() throws Exception {
        List<String> keys =
                List.of("states/a", "leases/a", "states/A", "states/a.b", "states/a_b", "states/a-b#1", "states/a-b#2");
        List<String> versions = new ArrayList<>();
        for (String key : keys) {
            versions.add(write(key, key, null));
        }
        VersionedStore store = newHandle();
        for (int i = 0; i < keys.size(); i++) {
            assertValue(store.read(keys.get(i)), keys.get(i), versions.get(i));
        }
        assertThat(keys.stream().map(store::location)).doesNotHaveDuplicates();
    }

    @Test
    void aCheckChangesNothing() throws Exception {
        VersionedStore store = newHandle();
        store.check(KEY);
        assertThat(store.read(KEY)).isNull();
        String version = write(KEY, "a", null);
        store.check(KEY);
        assertValue(store.read(KEY), "a", version);
    }

    @Test
    void readAllKeepsTheOrderOfMissingAndRepeatedKeys() throws Exception {
        String a = write("leases/a", "a", null);
        String b = write("leases/b", "b", null);
        List<@Nullable VersionedValue> values =
                newHandle().readAll(List.of("leases/b", "leases/missing", "leases/a", "leases/b"));
        assertThat(values).hasSize(4);
        assertValue(values.get(0), "b", b);
        assertThat(values.get(1)).isNull();
        assertValue(values.get(2), "a", a);
        assertValue(values.get(3), "b", b);
    }

    @Test
    void aListingHasExactlyTheExistingKeysWithThePrefix() throws Exception {
        VersionedStore store = newHandle();
        assumeTrue(store.list("leases/").isPresent(), "The store doesn't list its keys");
        for (String key : List.of("leases/a-0", "leases/a-1", "leases/a-12", "leases/a", "leases/b-0", "states/a-0")) {
            write(key, key, null);
        }
        deleteKey("leases/a-1");
        assertThat(store.list("leases/a-").orElseThrow()).containsExactlyInAnyOrder("leases/a-0", "leases/a-12");
        assertThat(store.list("leases/c-").orElseThrow()).isEmpty();
    }
}
