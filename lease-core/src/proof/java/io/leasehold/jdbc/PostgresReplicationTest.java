package io.leasehold.jdbc;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A primary whose synchronous standby has been cut off: a failover to it would lose what is written now. */
@Tag("servers")
class PostgresReplicationTest {
    private static final TestDatabase DATABASE = TestDatabase.POSTGRESQL;

    private final String name = TestDatabase.newName();

    private static void cutOff() throws SQLException {
        DATABASE.execute("alter system set synchronous_standby_names = 'cut_off'", "select pg_reload_conf()");
    }

    @AfterEach
    void reconnect() throws SQLException {
        DATABASE.execute("alter system reset synchronous_standby_names", "select pg_reload_conf()");
    }

    /** Cancels the call's wait for the standby, as the driver does on a timeout, and returns what the call throws. */
    private static Throwable cancelled(ThrowingCallable call) {
        CompletableFuture<Throwable> thrown = CompletableFuture.supplyAsync(() -> catchThrowable(call));
        await().until(() -> {
            DATABASE.execute("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'");
            return thrown.isDone();
        });
        return thrown.join();
    }

    /** The server takes a moment to read its settings. */
    private static void awaitNoMoreConfirmed(LeaseStore store, UnaryOperator<LeaseRecord> change) {
        await().untilAsserted(() -> {
            LeaseSnapshot found = store.read();
            LeaseRecord next = change.apply(Objects.requireNonNull(found.record()));
            assertThat(cancelled(() -> store.replace(found, next)))
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining("synchronous standby");
        });
    }

    @Test
    void aWriteThatTheSynchronousStandbyDoesNotHaveIsNotConfirmed() throws Exception {
        JdbcStores stores = new JdbcStores(DATABASE.pool(), TestDatabase.PATIENT);
        StateStore states = stores.state(name);
        try (LeaseStore store = stores.lease(name);
                Closeable unused = store.watch(() -> {})) {
            assertThat(store.replace(store.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
            StateSession session = states.open(1, "a", "id");
            cutOff();
            awaitNoMoreConfirmed(store, LeaseRecords::renewed);
            awaitNoMoreConfirmed(store, before -> claim("b", before.epoch() + 1));
            assertThat(cancelled(() -> session.write(before -> Map.of("last", "1"))))
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("synchronous standby");
        }
    }
}
