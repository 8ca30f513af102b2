package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A store or a detector in another language throws checked exceptions. They count like any other failure. */
@ExtendWith(QuietLog.class)
class UndeclaredExceptionsTest {
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(Duration.ofHours(1))
            .renewInterval(Duration.ofMillis(100))
            .build();

    private final HookedLeaseStore leases = new HookedLeaseStore(MemoryStores.lease());
    private final HookedStateStore states = new HookedStateStore(MemoryStores.state());
    private final LeaderLease lease = new LeaderLease(SETTINGS, leases, states);

    @AfterEach
    void close() {
        leases.beforeWrite = () -> {};
        lease.close();
    }

    private static void raise() {
        Sneaky.raise(new IOException("undeclared"));
    }

    private void lead() {
        lease.start();
        await().until(lease::isHeld);
    }

    @Test
    void aCommitFailsWithoutWaitingForTheEndOfTheTerm() {
        lead();
        states.beforeWrite = UndeclaredExceptionsTest::raise;

        CompletableFuture<Void> commit =
                CompletableFuture.runAsync(() -> lease.state().commit("a", "1"), Workers.SHARED);

        assertThatThrownBy(() -> commit.get(1, TimeUnit.MINUTES))
                .hasCauseInstanceOf(StateStoreException.class)
                .hasRootCauseMessage("undeclared");
        assertThat(lease.counts().commits()).containsEntry(LeaseCounts.CommitOutcome.UNKNOWN, 1L);
    }

    @Test
    void aStandbyReportsThatItCannotReadTheLease() {
        leases.beforeRead = UndeclaredExceptionsTest::raise;
        lease.start();

        await().untilAsserted(() -> assertThat(lease.status().lastFailure()).contains("undeclared"));
        assertThat(lease.status().reachable()).isFalse();
    }

    @Test
    void aLeaderReportsThatItCannotRenew() {
        lead();
        leases.beforeWrite = UndeclaredExceptionsTest::raise;

        await().untilAsserted(() -> assertThat(lease.status().lastFailure()).contains("undeclared"));
    }

    @Test
    void aDetectorThatCannotBeLoadedKeepsNoInstanceFromLeading() {
        lease.addCrashDetector(new LeaseStore.CrashDetector() {
            @Override
            public String process() {
                throw new NoClassDefFoundError("simulated");
            }

            @Override
            public boolean hasEnded(String process, boolean overdue) {
                return false;
            }
        });

        lead();

        assertThat(lease.requireEpoch()).isOne();
    }

    @Test
    void partitionsWorkWithoutTheStoresOfASpare() {
        Partitions.Stores first = new Partitions.Stores(MemoryStores.lease(), MemoryStores.state());
        try (Partitions partitions = partitions(member -> {
            if (!member.name().equals("orders-0")) {
                raise();
            }
            return first;
        })) {
            partitions.start();

            await().untilAsserted(() -> assertThat(partitions.held()).hasSize(1));
        }
    }

    @Test
    void aPartitionStopsAfterItsTransactionHasFailed() {
        Map<String, Partitions.Stores> stores = new ConcurrentHashMap<>();
        Partitions partitions = partitions(member -> stores.computeIfAbsent(
                member.name(),
                name -> new Partitions.Stores(MemoryStores.lease(), new FailingJoins(MemoryStores.state()))));
        partitions.start();
        await().until(() -> partitions.held().size() == 1);
        Partition partition = partitions.held().get(0);
        Transactions.Enlistment transaction =
                Objects.requireNonNull(((Transactions.TermState) partition.state()).enlist("transaction"));

        assertThatThrownBy(() -> transaction.join(Map.of("a", "1"), Set.of())).isInstanceOf(IOException.class);

        assertThat(CompletableFuture.runAsync(partitions::close, Workers.SHARED))
                .succeedsWithin(Duration.ofMinutes(1));
    }

    private static Partitions partitions(Function<LeaseSettings, Partitions.Stores> stores) {
        return new Partitions(SETTINGS, 1, 1, stores, new Partitions.Handler() {});
    }

    private record FailingJoins(StateStore store) implements StateStore {
        @Override
        public StateHead head() {
            return store.head();
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            return new PassedSession(store.open(epoch, holder, leaseId)) {
                @Override
                public Enlistment enlist(Object transaction) {
                    return new Enlistment() {
                        @Override
                        public void tag() {}

                        @Override
                        public Joined join(Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
                            raise();
                            return committed -> committed;
                        }

                        @Override
                        public void close() {}
                    };
                }
            };
        }

        @Override
        public Map<String, String> snapshot() {
            return store.snapshot();
        }

        @Override
        public String location() {
            return store.location();
        }
    }
}
