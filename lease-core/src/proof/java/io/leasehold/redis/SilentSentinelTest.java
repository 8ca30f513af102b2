package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.faults.Ports;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each address leads to a real sentinel, through a proxy that can fail. */
@Tag("servers")
class SilentSentinelTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @AutoClose
    private final RedisServer master = new RedisServer();

    @AutoClose
    private final RedisServer sentinel = new RedisServer();

    @AutoClose
    private final RedisServer wrongSentinel = new RedisServer();

    @AutoClose
    private final RedisServer formerMaster = new RedisServer();

    private final List<FaultProxy> proxies = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        master.start();
        sentinel.startSentinel(Files.writeString(
                directory.resolve("sentinel.conf"), "sentinel monitor main 127.0.0.1 " + master.port() + " 1\n"));
        wrongSentinel.startSentinel(Files.writeString(directory.resolve("wrong.conf"), ""));
    }

    /** Returns the port of a server that behaves as the condition says, once it is reached. */
    private int serverFor(String condition) {
        switch (condition) {
            case "ignorant" -> {}
            case "stale" ->
                wrongSentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", "" + Ports.reserve(), "1");
            case "deposed" ->
                wrongSentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", "" + formerMaster.port(), "1");
            case "denying" -> wrongSentinel.command("ACL", "SETUSER", "default", "-sentinel");
            case "locked" -> wrongSentinel.command("ACL", "SETUSER", "default", "resetpass", ">secret");
            default -> {
                return sentinel.port();
            }
        }
        return wrongSentinel.port();
    }

    @AfterEach
    void closeProxies() throws IOException {
        for (FaultProxy proxy : proxies) {
            proxy.close();
        }
    }

    private RedisStores stores(String sentinels, Duration timeout) throws IOException {
        RedisURI.Builder uri = RedisURI.builder().withSentinelMasterId("main");
        for (String condition : sentinels.split(" ", -1)) {
            FaultProxy proxy = new FaultProxy(serverFor(condition));
            proxies.add(proxy);
            uri.withSentinel("127.0.0.1", proxy.port());
            if (condition.equals("silent")) {
                proxy.swallowReplies();
            } else if (condition.equals("down")) {
                proxy.down();
            }
        }
        return RedisStores.to(uri.build(), new RedisStores.Options("lease:", timeout));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "silent up up",
                "up silent up",
                "up up silent",
                "silent down up",
                "down silent up",
                "ignorant up up",
                "stale up up",
                "denying up up",
                "locked up up",
                "silent ignorant up",
                "stale up up silent up"
            })
    void theFirstCallSucceeds(String sentinels) throws Exception {
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            LeaseStore lease = stores.lease("orders");
            lease.check();

            assertThat(lease.replace(lease.read(), LeaseRecords.claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        }
    }

    @Test
    void aWatchConnectsAndItsSlowerAttemptLeavesNoConnection() throws Exception {
        AtomicInteger changes = new AtomicInteger();
        try (RedisStores stores = stores("silent up up", TIMEOUT);
                Closeable unused = stores.lease("orders").watch(changes::incrementAndGet)) {
            await().until(() -> changes.get() > 0);
            proxies.get(0).heal();

            await().until(() -> master.command("INFO", "commandstats").matches("(?s).*hello:calls=[23],.*"));
            await().until(() -> master.command("CLIENT", "LIST")
                            .lines()
                            .filter(client -> client.contains("resp=3"))
                            .count()
                    == 1);
        }
    }

    @Test
    void aSilentSentinelDoesNotHideAnOutageOfTheMaster() throws Exception {
        try (RedisStores stores = stores("up silent up", TIMEOUT)) {
            LeaseStore lease = stores.lease("orders");
            master.close();
            for (int call = 0; call < 2; call++) {
                assertThatThrownBy(lease::read)
                        .isInstanceOf(LeaseStoreException.class)
                        .hasMessageContaining(":" + master.port());
            }
            master.start();

            assertThat(lease.read().epoch()).isZero();
        }
    }

    @Test
    void aCallFailsAtOnceIfNoSentinelNamesAWorkingMaster() throws Exception {
        try (RedisStores stores = stores("up ignorant down", Duration.ofHours(1))) {
            master.close();

            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining(":" + master.port());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"up silent up", "silent up up", "stale up up", "up up silent"})
    void aMissingPasswordIsStillAConfigurationError(String sentinels) throws Exception {
        master.command("CONFIG", "SET", "requirepass", "secret");
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseConfigurationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"silent locked locked", "locked locked silent"})
    void aSilentSentinelDoesNotHideThatTheOthersRefuseTheLogin(String sentinels) throws Exception {
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseConfigurationException.class);
        }
    }

    /** Another instance could lead on the real master as soon as that is back. */
    @ParameterizedTest
    @ValueSource(strings = {"up deposed up", "up deposed down", "up deposed", "up deposed deposed"})
    void withoutAClearMajorityAnOutageDoesNotLeadToAnotherMaster(String sentinels) throws Exception {
        formerMaster.start();
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            awaitContactWithItsMaster(sentinel);
            master.close();

            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining(":" + master.port());
        }
    }

    private static void awaitContactWithItsMaster(RedisServer server) {
        try (RedisClient client = RedisClient.create();
                var connection = client.connectSentinel(RedisURI.create("127.0.0.1", server.port()))) {
            await().untilAsserted(() ->
                    assertThat(connection.sync().master("main").get("runid")).isNotEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyASentinelThatHasMissedAFailoverIsOverruled(boolean hasMissedIt, @TempDir Path directory) throws Exception {
        formerMaster.start();
        RedisServer newer = hasMissedIt ? sentinel : wrongSentinel;
        newer.close();
        newer.startSentinel(Files.writeString(
                directory.resolve("newer.conf"),
                "sentinel monitor main 127.0.0.1 " + (hasMissedIt ? master : formerMaster).port()
                        + " 1\nsentinel config-epoch main 1\n"));
        try (RedisStores stores = stores("deposed up up", TIMEOUT)) {
            awaitContactWithItsMaster(wrongSentinel);
            formerMaster.close();

            assertThat(catchThrowable(stores.lease("orders")::read) == null).isEqualTo(hasMissedIt);
        }
    }

    @Test
    void sentinelsWithAnotherPasswordDoNotTurnAnOutageIntoAMisconfiguration() throws Exception {
        try (RedisStores stores = stores("up locked locked", TIMEOUT)) {
            master.close();

            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseStoreException.class);
        }
    }

    @Test
    void aRefusalByTheMasterOfOneSentinelDoesNotEndTheOtherAttempts() throws Exception {
        formerMaster.start("--requirepass", "secret");
        try (RedisStores stores = stores("silent deposed up", TIMEOUT)) {
            assertThat(stores.lease("orders").read().epoch()).isZero();
        }
    }

    @Test
    void aMajorityLeavesNoConnectionToASentinel() throws Exception {
        try (RedisStores stores = stores("stale up up", TIMEOUT)) {
            assertThat(stores.lease("orders").read().epoch()).isZero();

            await().until(() -> !sentinel.command("CLIENT", "LIST").contains("resp=3"));
        }
    }

    @Test
    void aCallTimesOutIfAllAreSilent() throws Exception {
        try (RedisStores stores = stores("silent silent silent", Duration.ofMillis(300))) {
            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining("there is no connection");
        }
    }
}
