package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file lease and its state choose the same history. The checkpoint is 17 in format 1, and 3 in format 2. */
class TwoHistoriesTest {
    private static final String SEAL = Long.MAX_VALUE + ".json";
    private static final String BEFORE_FORMAT_1 = "2026-12-24T00:00:00Z";
    private static final String AFTER_FORMAT_1 = "2026-12-26T00:00:00Z";

    private final FileStorage storage;
    private final Path lease;
    private final Path state;

    TwoHistoriesTest(@TempDir Path root) {
        storage = new FileStorage(root);
        lease = root.resolve("orders");
        state = lease.resolve("state");
    }

    @Test
    void format1ContinuesOnceTheRefusalIsObeyed() throws Exception {
        load(BEFORE_FORMAT_1);
        assertRefused();

        Files.delete(lease.resolve("term-1.json"));
        Files.delete(state.resolve("term-1.json"));

        assertThat(lead()).isEqualTo("17");
        assertThat(storage.dump())
                .containsKeys("orders/3.json", "orders/state/3.json")
                .doesNotContainKeys("orders/" + SEAL, "orders/state/" + SEAL);
    }

    @Test
    void theStateIsRefusedIfOnlyTheLeaseHasChosenFormat1() throws Exception {
        load(BEFORE_FORMAT_1);

        Files.delete(lease.resolve("term-1.json"));

        assertRefused();
        Files.delete(state.resolve("term-1.json"));
        assertThat(lead()).isEqualTo("17");
    }

    @Test
    void theLeaseIsRefusedIfOnlyTheStateHasChosenFormat1() throws Exception {
        load(BEFORE_FORMAT_1);

        Files.delete(state.resolve("term-1.json"));

        assertRefused();
    }

    @Test
    void theStateFollowsALeaseThatHasChosenFormat2() throws Exception {
        load(BEFORE_FORMAT_1);

        Files.delete(lease.resolve("1.json"));
        Files.delete(lease.resolve("2.json"));

        assertThat(lead()).isEqualTo("3");
    }

    @Test
    void aNewerFormat2ContinuesAndOnlyAClaimSealsIt() throws Exception {
        Map<String, String> before = load(AFTER_FORMAT_1);
        read();
        assertThat(storage.dump()).isEqualTo(before);

        assertThat(lead()).isEqualTo("3");

        assertThat(storage.dump()).containsKeys("orders/" + SEAL, "orders/state/" + SEAL);
    }

    @Test
    void aStateThatHasAlreadyContinuedInFormat2StaysThere() throws Exception {
        load(BEFORE_FORMAT_1);
        Files.delete(lease.resolve("term-1.json"));
        Files.writeString(state.resolve(SEAL), "{}");

        assertThat(lead()).isEqualTo("3");
    }

    /** Adds a released term in format 2 to the fixture of format 1. Returns all files. */
    private Map<String, String> load(String expiresAt) throws IOException {
        Map<String, String> files = new HashMap<>(Fixture.read(Fixture.FORMAT_1, "file"));
        files.put(
                "orders/term-1.json",
                requireNonNull(files.get("orders/1.json")).replaceFirst("2026-[^Z]+Z", expiresAt));
        files.put(
                "orders/state/term-1.json",
                requireNonNull(files.get("orders/state/1.json")).replace("\"16\"", "\"3\""));
        storage.load(files);
        return files;
    }

    private void assertRefused() throws IOException {
        Map<String, String> before = storage.dump();
        assertThatThrownBy(this::read)
                .hasMessageContainingAll("two histories", "directories of the lease and its state", "recovery.md");
        assertThat(storage.dump()).isEqualTo(before);
    }

    private void read() throws Exception {
        try (StoreClient client = new StoreClient(storage.address())) {
            StoreClient.Pair stores = client.open("orders");
            assertThat(stores.state().snapshot()).isNotEmpty();
            assertThat(stores.lease().read().epoch()).isPositive();
        }
    }

    /** Returns the checkpoint that a new leader finds. */
    private String lead() {
        try (StoreClient client = new StoreClient(storage.address())) {
            StoreClient.Pair stores = client.open("orders");
            LeaderLease leader = client.own(new LeaderLease(
                    StoreClient.settings("orders", "new", Duration.ofHours(1)), stores.lease(), stores.state()));
            leader.start();
            await().atMost(StoreClient.TIMEOUT).until(leader::isHeld);
            return leader.state().get("last").orElseThrow();
        }
    }
}
