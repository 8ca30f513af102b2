package io.leasehold.internal.election;

import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.HolderIds;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.json.Json;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Objects;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/** Runs two terms in memory, so that the first real hand-over does not have to load their classes. */
final class WarmUp implements LeaseListener {
    static void run(LeaseFactory leases) {
        try (LeaseStore store = MemoryStores.lease()) {
            StateStore states = MemoryStores.state();
            lead(store, states, leases);
            lead(store, states, leases);
            Json.readLease(Json.write(Objects.requireNonNull(store.read().record())));
        } catch (LeaseStoreException | Json.UnreadableException | RuntimeException e) {
            LoggerFactory.getLogger(WarmUp.class).debug("The warm-up failed", e);
        }
    }

    static void lead(LeaseStore store, StateStore states, LeaseFactory leases) {
        LeaseSettings settings =
                LeaseSettings.builder("warm-up").holderPrefix("warm-up").build();
        ListenerNotifier listeners = new ListenerNotifier();
        listeners.add(new WarmUp());
        Candidate candidate = new Candidate(
                settings,
                HolderIds.newHolderId("warm-up"),
                store,
                states,
                LeaseClock.SYSTEM,
                new LeaseMemory(settings.ttl()));
        Telemetry silent = new Telemetry(new LeaseCounters(), new Observers(), NOPLogger.NOP_LOGGER);
        Election election = new Election(
                candidate, silent, listeners, new CrashDetectors(List.of()), Transactions.NONE, Runnable::run, leases);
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
