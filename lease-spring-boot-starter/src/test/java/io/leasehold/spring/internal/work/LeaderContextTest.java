package io.leasehold.spring.internal.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.internal.RunningCalls;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.Transactions;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderContextTest {
    private final LeaderLease lease = new LeaderLease(Replica.SETTINGS, MemoryStores.lease(), MemoryStores.state());
    private Lease term;

    @BeforeEach
    void lead() {
        lease.start();
        await().until(lease::isHeld);
        term = lease.current().orElseThrow();
    }

    @AfterEach
    void close() {
        lease.close();
    }

    @Test
    void aListenerOfLeadershipAcquiredHasATermButIsNotAdmittedWork() {
        LeaderContext.runPreparation(term, () -> {
            assertThat(LeaderContext.current().term()).isSameAs(term);
            assertThat(LeaderContext.current().admittedTerm()).isNull();
        });
        assertThat(LeaderContext.current().term()).isNull();
    }

    @Test
    void theEndOfANestedCallRestoresTheOuterWork() {
        Transactions.TermState partition = (Transactions.TermState) term.state();
        LeaderContext.runOnPartition(partition, () -> {
            enter(term);
            enter(term);
            LeaderContext.exit();
            assertThat(LeaderContext.current().admittedTerm()).isSameAs(term);

            LeaderContext.exit();
            assertThat(LeaderContext.current().admittedTerm()).isNull();
            assertThat(LeaderContext.current().partition()).isSameAs(partition);
        });
        assertThat(LeaderContext.current().partition()).isNull();
    }

    @Test
    void onlyAdmittedWorkIsPropagatedToAnotherThread() {
        CompletableFuture<LeaderContext> seen = new CompletableFuture<>();
        LeaderContext.runPreparation(term, () -> {
            enter(term);
            new Thread(LeaderContext.propagate(() -> seen.complete(LeaderContext.current()))).start();
            LeaderContext.exit();
        });

        assertThat(seen.join().admittedTerm()).isSameAs(term);
        assertThat(seen.join().preparedTerm()).isNull();
    }

    private static void enter(Lease term) {
        RunningCalls calls = new RunningCalls(term.name(), System::nanoTime);
        LeaderContext.enter(new TermWork(term), false, false, calls.begin("a job", null));
    }
}
