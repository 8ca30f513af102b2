package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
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

    @AutoClose
    private final RedisServer ignorantSentinel = new RedisServer();

    private final List<FaultProxy> proxies = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        master.start();
        sentinel.startSentinel(Files.writeString(
                directory.resolve("sentinel.conf"), "sentinel monitor main 127.0.0.1 " + master.port() + " 1\n"));
        wrongSentinel.startSentinel(Files.writeString(directory.resolve("wrong.conf"), ""));
        ignorantSentinel.startSentinel(Files.writeString(directory.resolve("ignorant.conf"), ""));
    }

    /** Returns the port of a sentinel that answers as the condition says. */
    private int sentinelFor(String condition) {
        switch (condition) {
            case "ignorant" -> {
                return ignorantSentinel.port();
            }
            case "stale" ->
                wrongSentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", "" + formerMaster.port(), "1");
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
            FaultProxy proxy = new FaultProxy(sentinelFor(condition));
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
                "ignorant ignorant up up up",
                "silent ignorant up",
                "locked up up"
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
    void anOutageOfTheMasterDoesNotLeadToTheSilentSentinel() throws Exception {
        try (RedisStores stores = stores("up silent up", Duration.ofHours(1))) {
            LeaseStore lease = stores.lease("orders");
            master.close();
            for (int call = 0; call < 4; call++) {
                assertThatThrownBy(lease::read).isInstanceOf(LeaseStoreException.class);
            }
            master.start();

            assertThat(lease.read().epoch()).isZero();
            assertThat(proxies.get(1).roundTrips()).isZero();
        }
    }

    @Test
    void aMissingPasswordIsStillAConfigurationError() throws Exception {
        master.command("CONFIG", "SET", "requirepass", "secret");
        try (RedisStores stores = stores("up silent up", TIMEOUT)) {
            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseConfigurationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"silent up up", "silent up", "ignorant up up"})
    void anEarlierSentinelDoesNotHideAMissingPassword(String sentinels) throws Exception {
        master.command("CONFIG", "SET", "requirepass", "secret");
        try (RedisStores stores = stores(sentinels, Duration.ofSeconds(3))) {
            // Repeated, in case a slow machine times out earlier.
            await().untilAsserted(() ->
                    assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseConfigurationException.class));
        }
    }

    @Test
    void aRefusalByTheMasterOfOneSentinelDoesNotEndTheOtherAttempts() throws Exception {
        formerMaster.start("--requirepass", "secret");
        try (RedisStores stores = stores("silent stale up", TIMEOUT)) {
            assertThat(stores.lease("orders").read().epoch()).isZero();
        }
    }

    @Test
    void sentinelsWithAnotherPasswordDoNotTurnAnOutageIntoAMisconfiguration() throws Exception {
        try (RedisStores stores = stores("silent locked locked", Duration.ofSeconds(1))) {
            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseStoreException.class);
        }
    }

    /** Another instance could lead on the first sentinel's master as soon as that is back. */
    @ParameterizedTest
    @ValueSource(strings = {"up stale up", "up stale stale"})
    void anOutageOfTheMasterDoesNotLeadToAnotherMaster(String sentinels) throws Exception {
        formerMaster.start();
        try (RedisStores stores = stores(sentinels, Duration.ofHours(1))) {
            master.close();

            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining(":" + master.port());
        }
    }

    @Test
    void stoppingASentinelThatNamesADeadMasterEndsTheOutage() throws Exception {
        try (RedisStores stores = stores("stale up up", TIMEOUT)) {
            LeaseStore lease = stores.lease("orders");
            assertThatThrownBy(lease::read).hasMessageContaining(":" + formerMaster.port());

            wrongSentinel.close();

            assertThat(lease.read().epoch()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ignorant stale up",
                "ignorant stale stale stale up",
                "ignorant stale stale down",
                "ignorant stale silent",
                "ignorant stale ignorant",
                "ignorant ignorant ignorant"
            })
    void aSentinelThatDoesNotKnowTheMasterIsSkippedOnlyIfTheOthersAgree(String sentinels) throws Exception {
        formerMaster.start();
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining("for masterId main");
        }
    }

    @Test
    void aCallTimesOutIfAllAreSilent() throws Exception {
        try (RedisStores stores = stores("silent silent silent", Duration.ofMillis(300))) {
            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining("there is no connection");
        }
    }
}
