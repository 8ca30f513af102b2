package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.ManualTime;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateSession;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateReplacementTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(TTL).build();
    private static final Map<String, String> IMPORTED = Map.of("last", "7");

    private final ManualTime time = new ManualTime();
    private final LeaderLease lease = time.lease(SETTINGS, MemoryStores.lease(), MemoryStores.state());
    private final CompletableFuture<Void> workStopped = new CompletableFuture<>();

    @AfterEach
    void close() {
        workStopped.complete(null);
        lease.close();
    }

    @Test
    void theNextTermBeginsWithTheReplacementEvenIfTheStoppingWorkCommits() throws Exception {
        Future<?> replacement = replaceWhileWorking();
        lease.state().commit(Map.of("last", "101", "more", "x"));
        workStopped.complete(null);

        replacement.get();
        await().until(this::leadsAgain);
        assertThat(lease.state().entries()).isEqualTo(IMPORTED);
    }

    @Test
    void aSecondReplacementIsRefusedAndLeavesTheFirstAlone() throws Exception {
        Future<?> first = replaceWhileWorking();
        assertThatThrownBy(() -> lease.replaceState(Map.of("last", "8"))).hasMessageContaining("already ending");
        workStopped.complete(null);

        first.get();
        await().until(this::leadsAgain);
        assertThat(lease.state().entries()).isEqualTo(IMPORTED);
    }

    @Test
    void nothingIsReplacedIfTheWorkDoesNotStop() {
        Future<?> replacement = replaceWhileWorking();
        lease.state().commit("last", "101");
        time.advance(TTL);

        assertThatThrownBy(replacement::get)
                .hasCauseInstanceOf(NotHolderException.class)
                .hasMessageContaining("not replaced");
        workStopped.complete(null);
        time.advanceUntil(Duration.ofMinutes(5), this::leadsAgain);
        assertThat(lease.state().entries()).isEqualTo(Map.of("last", "101"));
    }

    @Test
    void settingACheckpointKeepsTheStoppingWorksCommitsToOtherKeys() throws Exception {
        Future<?> set = whileWorking(
                () -> assertThat(lease.setCheckpoints(1, IMPORTED, Map.of())).isEqualTo(Map.of("last", "101")));
        lease.state().commit(Map.of("last", "101", "more", "x"));
        workStopped.complete(null);
        set.get();
        await().until(this::leadsAgain);

        assertThat(lease.state().entries()).isEqualTo(Map.of("last", "7", "more", "x"));
        assertThatThrownBy(() -> lease.setCheckpoints(1, IMPORTED, Map.of())).hasMessageContaining("epoch is 2");
    }

    @Test
    void anInterruptIsDeferredUntilTheCheckpointIsSet() throws Exception {
        Future<?> set = whileWorking(() -> {
            Thread.currentThread().interrupt();
            lease.setCheckpoints(IMPORTED, Map.of());
            assertThat(Thread.interrupted()).isTrue();
        });
        workStopped.complete(null);

        set.get();
        await().until(this::leadsAgain);
        assertThat(lease.state().entries()).isEqualTo(IMPORTED);
    }

    @Test
    void theExpectedValueIsComparedAfterTheWorkHasStopped() {
        Future<?> set = whileWorking(() -> {
            lease.state().commit("last", "6");
            lease.setCheckpoints(IMPORTED, Map.of("last", "6"));
        });
        lease.state().commit("last", "101");
        workStopped.complete(null);

        assertThatThrownBy(set::get).hasMessageContaining("isn't the expected one");
        await().until(this::leadsAgain);
        assertThat(lease.state().entries()).isEqualTo(Map.of("last", "101"));
    }

    @Test
    void aStepDownOfTheSameEpochShortensTheWaitAndNeverLengthensIt() {
        Future<?> unused = replaceWhileWorking();
        Term term = Terms.of(lease.current().orElseThrow());

        assertThat(lease.stepDown(2, Duration.ZERO)).isFalse();
        assertThat(term.drainLimitPassed()).isFalse();
        assertThat(lease.stepDown(1, Duration.ZERO)).isTrue();
        assertThat(lease.stepDown(1, TTL)).isTrue();
        // As a shutdown does.
        term.limitDrain(TTL);
        assertThat(term.drainLimitPassed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noCommitFollowsAReplacementInTheSameTerm(boolean whole) throws Exception {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID()
                + ";INIT=RUNSCRIPT FROM 'classpath:io/leasehold/jdbc/schema-h2.sql'");
        try (Connection transaction = database.getConnection()) {
            transaction.setAutoCommit(false);
            StateSession session = new JdbcStores(database, JdbcStores.Options.DEFAULTS)
                    .state("orders")
                    .open(1, "a", "orders");
            ManualClock clock = new ManualClock();
            Term term = new Term(SETTINGS, "a", 1, clock.now(), clock, () -> {});
            FencedState state = FencedStates.of(term, session, new LeaseCounters(), Runnable::run, epoch -> {});
            Future<?> replacement = begin(
                    whole ? () -> state.replace(IMPORTED) : () -> state.set(new CheckpointEdit(IMPORTED, Map.of())));
            await().until(() -> term.isDraining() && !state.prepareRelease());
            replacement.get();

            assertThatThrownBy(() -> state.commit("last", "101")).hasMessageContaining("was replaced");
            assertThatThrownBy(() -> state.join(transaction, Map.of("last", "101"), Set.of()))
                    .hasMessageContaining("was replaced");
            assertThat(state.entries()).isEqualTo(IMPORTED);
        }
    }

    @Test
    void aTransactionOnAnotherDatabaseCannotCommitAfterAReplacement() throws Exception {
        ManualClock clock = new ManualClock();
        Term term = new Term(SETTINGS, "a", 1, clock.now(), clock, () -> {});
        StateSession session = MemoryStores.state().open(1, "a", "orders");
        FencedState state = FencedStates.of(term, session, new LeaseCounters(), Runnable::run, epoch -> {});
        Future<?> replacement = begin(() -> state.replace(IMPORTED));
        term.whenSurrendering().get();
        assertThat(state.prepareRelease()).isFalse();
        replacement.get();

        assertThatThrownBy(() -> state.checkCommit(Map.of("last", "101"), Set.of()))
                .isInstanceOf(NotHolderException.class)
                .hasMessageContaining("was replaced");
    }

    private Future<?> replaceWhileWorking() {
        return whileWorking(() -> lease.replaceState(IMPORTED));
    }

    private Future<?> whileWorking(Runnable change) {
        CompletableFuture<Lease> working = new CompletableFuture<>();
        lease.addListener(new LeaseListener() {
            @Override
            public void onAcquired(Lease term) {
                working.complete(term);
            }

            @Override
            public void onSurrendered(Lease term, SurrenderReason reason) {
                workStopped.join();
            }
        });
        lease.start();
        await().until(working::isDone);
        Future<?> replacement = begin(change);
        await().until(working.join()::isSurrendering);
        return replacement;
    }

    private boolean leadsAgain() {
        return lease.current().filter(term -> term.epoch() > 1).isPresent();
    }

    private static Future<?> begin(Runnable action) {
        FutureTask<Void> task = new FutureTask<>(action, null);
        new Thread(task).start();
        return task;
    }
}
