package io.leasehold.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.jdbc.JdbcStores;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.h2.api.ErrorCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrations from format 1 that run concurrently or fail. */
class MigrationsTest {
    private static final String REDIS_ID = "redis:lease:{orders}:lease";
    private static final String REDIS_STATE = "lease:{orders}:state";

    @ParameterizedTest
    @ValueSource(strings = {"h2", "postgresql", "mariadb"})
    void concurrentScriptsMigrateATableWithACustomName(String platform) throws Exception {
        DatabaseStorage database = Storages.database(platform);
        database.load(Fixture.read(Fixture.FORMAT_1, platform));
        database.execute("alter table lease rename to leaders");
        try (StoreClient client = new StoreClient(database.address())) {
            LeaseStore lease = new JdbcStores(
                            client.pool(), new JdbcStores.Options("leaders", "lease_state", StoreClient.TIMEOUT, false))
                    .lease("orders");
            client.own(lease);
            assertThatThrownBy(lease::check)
                    .isInstanceOf(LeaseConfigurationException.class)
                    .hasMessageContaining("migrate-1-to-2-<database>.sql, with leaders as the table name");

            String script = database.migration().replace("alter table lease", "alter table leaders");
            assertThat(runConcurrently(database, script)).contains(true);
            database.execute(script);

            lease.check();
            assertThat(lease.read().record()).extracting("epoch", "released").containsExactly(Fixture.EPOCH, true);
        }
    }

    /** The tables of format 1 differ between MariaDB and MySQL only in their collation. */
    @Test
    void theMysqlScriptMigratesFormat1() throws Exception {
        Map<String, String> fixture = new HashMap<>(Fixture.read(Fixture.FORMAT_1, "mariadb"));
        fixture.replaceAll((part, sql) -> sql.replace("utf8mb4_nopad_bin", "utf8mb4_0900_bin"));
        DatabaseStorage database = Storages.database("mysql");
        database.load(fixture);
        database.migrate();
        try (StoreClient client = new StoreClient(database.address())) {
            assertThat(client.open("orders").lease().read().record())
                    .extracting("epoch", "released")
                    .containsExactly(Fixture.EPOCH, true);
            assertThat(client.open("orders").state().snapshot()).isNotEmpty();
        }
    }

    /** Returns which runs succeeded. H2 refuses a session while another one is in exclusive mode. */
    private static List<Boolean> runConcurrently(DatabaseStorage database, String script) throws Exception {
        CyclicBarrier start = new CyclicBarrier(3);
        Callable<Boolean> run = () -> {
            start.await();
            try {
                database.execute(script);
                return true;
            } catch (SQLException e) {
                assertThat(e.getErrorCode()).as("%s", e).isEqualTo(ErrorCode.DATABASE_IS_IN_EXCLUSIVE_MODE);
                return false;
            }
        };
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Boolean> results = new ArrayList<>();
            for (Future<Boolean> result :
                    threads.invokeAll(Collections.nCopies(start.getParties(), run), 2, TimeUnit.MINUTES)) {
                results.add(result.get());
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aSecondRedisMigratorKeepsTheCommitsOfTheFirst() throws Exception {
        try (RedisStorage redis = format1Redis();
                StoreClient client = new StoreClient(redis.address())) {
            StateStore first = client.open("orders").state();
            StateStore second = client.open("orders").state();
            assertThat(first.head()).isEqualTo(second.head());
            StateSession session = first.open(3, "first", REDIS_ID);
            session.write(entries -> Map.of("last", "18"));

            assertThat(second.open(4, "second", REDIS_ID).entries()).isEqualTo(Map.of("last", "18"));

            assertThatThrownBy(() -> session.write(entries -> Map.of())).isInstanceOf(StateFenceException.class);
            assertThat(first.snapshot()).isEqualTo(Map.of("last", "18"));
        }
    }

    @Test
    void aDeniedRedisMigrationChangesNothing() throws Exception {
        try (RedisStorage redis = format1Redis();
                StoreClient client = new StoreClient(redis.address())) {
            assertThat(redis.server().command("ACL", "SETUSER", "default", "-hdel"))
                    .isEqualTo("+OK");
            StateStore state = client.open("orders").state();

            assertThatThrownBy(() -> state.open(3, "new", REDIS_ID)).isInstanceOf(StateStoreException.class);

            assertThat(redis.dump()).isEqualTo(Fixture.read(Fixture.FORMAT_1, "redis"));
        }
    }

    @Test
    void aRedisStateWhoseFieldsDisagreeIsRefused() throws Exception {
        try (RedisStorage redis = format1Redis();
                StoreClient client = new StoreClient(redis.address())) {
            redis.load(Map.of(REDIS_STATE + " version", "9/9/other"));

            assertThatThrownBy(client.open("orders").state()::snapshot).hasMessageContaining("from different writes");
        }
    }

    private static RedisStorage format1Redis() throws IOException {
        RedisStorage redis = new RedisStorage();
        redis.load(Fixture.read(Fixture.FORMAT_1, "redis"));
        return redis;
    }
}
