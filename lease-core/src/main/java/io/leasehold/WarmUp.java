package io.leasehold;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.internal.json.Json;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/** Runs two terms in memory, so that the first real hand-over does not have to load their classes. */
final class WarmUp implements LeaseListener {
    static void run() {
        try (LeaseStore store = MemoryStores.lease()) {
            StateStore states = MemoryStores.state();
            lead(store, states);
            lead(store, states);
            Json.readLease(Json.write(Objects.requireNonNull(store.read().record())));
            // Jackson inspects each map class on first use.
            Json.readState(Json.write(new StateRecord("-", "-", 1, 0, states.snapshot())));
            Json.readSegment(Json.write(new Json.Segment("-", "-", 1, 0, false, Map.of())), 1);
            Json.readEntries(Json.writeEntries(states.snapshot()));
        } catch (LeaseStoreException | Json.UnreadableException | RuntimeException e) {
            LoggerFactory.getLogger(WarmUp.class).debug("The warm-up failed", e);
        }
    }

    static void lead(LeaseStore store, StateStore states) {
        LeaseSettings settings =
                LeaseSettings.builder("warm-up").holderPrefix("warm-up").build();
        ListenerCalls listeners = new ListenerCalls();
        listeners.add(new WarmUp());
        LeaseContext context = new LeaseContext(
                settings,
                HolderIds.newHolderId("warm-up"),
                store,
                states,
                LeaseClock.SYSTEM,
                new LeaseMemory(settings.ttl()),
                new LeaseCounters(),
                listeners,
                new Observers(),
                Runnable::run,
                Runnable::run,
                Transactions.NONE,
                NOPLogger.NOP_LOGGER,
                List.of());
        LeaseElection election = new LeaseElection(context, () -> {});
        while (election.phase() == Phase.STANDBY && election.step() == 0) {}
        election.close();
        while (election.phase() != Phase.CLOSED) {
            election.step();
        }
    }

    @Override
    public void onAcquired(Lease lease) {
        lease.state().commit("warm", "true");
    }

    @Override
    public void onSurrendered(Lease lease, SurrenderReason reason) {}
}
