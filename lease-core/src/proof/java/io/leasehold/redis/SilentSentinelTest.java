package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.faults.Ports;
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
                "stale silent up",
                "silent ignorant up",
                "down stale up",
                "stale up"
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
    void anOutageOfTheMasterIsNamedAndDoesNotChangeTheOrder() throws Exception {
        try (RedisStores stores = stores("up silent up", TIMEOUT)) {
            LeaseStore lease = stores.lease("orders");
            master.close();
            assertThatThrownBy(lease::read)
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining(":" + master.port())
                    .hasMessageNotContaining("there is no connection");
            master.start();
            long before = proxies.get(1).roundTrips();

            assertThat(lease.read().epoch()).isZero();
            assertThat(proxies.get(1).roundTrips()).isEqualTo(before);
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
    @ValueSource(strings = {"up silent up", "silent up up", "stale up silent"})
    void aMissingPasswordIsStillAConfigurationError(String sentinels) throws Exception {
        master.command("CONFIG", "SET", "requirepass", "secret");
        try (RedisStores stores = stores(sentinels, TIMEOUT)) {
            assertThatThrownBy(stores.lease("orders")::check).isInstanceOf(LeaseConfigurationException.class);
        }
    }

    @Test
    void aCallTimesOutIfAllAreSilent() throws Exception {
        try (RedisStores stores = stores("silent silent silent", Duration.ofMillis(300))) {
            assertThatThrownBy(stores.lease("orders")::read).hasMessageContaining("there is no connection");
        }
    }
}
