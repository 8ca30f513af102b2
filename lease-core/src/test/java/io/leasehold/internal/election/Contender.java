package io.leasehold.internal.election;

import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus;
import io.leasehold.ManualClock;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.term.Term;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One contender whose steps and clock a test drives; listeners are called on the stepping thread, unless it is told otherwise. */
public final class Contender {
    final ManualClock clock;
    public final FaultyLeaseStore store;
    public final LeaseCounters counters = new LeaseCounters();
    public final LeaseMemory memory;
    public final ListenerNotifier listeners = new ListenerNotifier();
    public final Observers observers = new Observers();
    public final List<String> calls = new ArrayList<>();
    public final Election election;
    public final CrashDetectors detectors;
    private final LeaseSettings settings;

    public Contender(
            String holder, LeaseSettings settings, LeaseStore store, @Nullable StateStore state, ManualClock clock) {
        this(holder, settings, store, state, clock, Runnable::run);
    }

    /** A contender whose listeners are called when the executor says so. */
    public Contender(
            String holder,
            LeaseSettings settings,
            LeaseStore store,
            @Nullable StateStore state,
            ManualClock clock,
            Executor workers) {
        this(holder, settings, store, state, clock, workers, List.of());
    }

    /** A contender who may find out that others have crashed. */
    public Contender(
            String holder,
            LeaseSettings settings,
            LeaseStore store,
            @Nullable StateStore state,
            ManualClock clock,
            Executor workers,
            List<CrashDetector> crashDetectors) {
        this(holder, settings, store, state, clock, workers, new CrashDetectors(crashDetectors));
    }

    public Contender(
            String holder,
            LeaseSettings settings,
            LeaseStore store,
            @Nullable StateStore state,
            ManualClock clock,
            Executor workers,
            CrashDetectors detectors) {
        this.settings = settings;
        this.clock = clock;
        this.store = store instanceof FaultyLeaseStore faulty ? faulty : new FaultyLeaseStore(store);
        this.memory = new LeaseMemory(settings.ttl());
        listeners.add(new Recorder());
        this.detectors = detectors;
        this.election = Elections.create(
                new Candidate(settings, holder, this.store, state, clock, memory),
                counters,
                listeners,
                observers,
                workers,
                detectors);
    }

    /** Lets time pass, with every step and every look at the deadline in its time. */
    public void pass(Duration time) {
        long leftNs = time.toNanos();
        for (; ; ) {
            long dueNs = election.step();
            if (dueNs == 0) {
                continue;
            }
            long nextNs = Math.min(leftNs, Math.min(dueNs, Math.max(1, election.tick())));
            if (leftNs == 0) {
                return;
            }
            clock.advance(Duration.ofNanos(nextNs));
            election.tick();
            leftNs -= nextNs;
        }
    }

    /** Steps until nothing is due at this moment. */
    public void settle() {
        pass(Duration.ZERO);
    }

    public boolean isHeld() {
        Lease lease = election.lease();
        return lease != null && lease.isHeld();
    }

    public Lease lease() {
        return Objects.requireNonNull(election.lease());
    }

    public Term term() {
        return Objects.requireNonNull(election.term());
    }

    public LeaseStatus status() {
        return election.status();
    }

    Duration ttl() {
        return settings.ttl();
    }

    private final class Recorder implements LeaseListener {
        @Override
        public void onAcquired(Lease lease) {
            calls.add("acquired " + lease.epoch());
        }

        @Override
        public void onSurrendered(Lease lease, SurrenderReason reason) {
            calls.add("surrendered " + lease.epoch() + " " + reason);
        }
    }
}
