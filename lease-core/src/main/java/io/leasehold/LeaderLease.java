package io.leasehold;

import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Contends for a lease, and keeps exactly one of the processes that do active. Safe for use by several threads.
 *
 * <p>After {@link #start()} this process is a standby; when it acquires the lease its listeners are told, and when the term
 * ends, for whatever reason, they are told again, in strict pairs. The guarantees, and what is not guaranteed, are in the
 * package's documentation.
 *
 * <p>Several leases in one process share one timer and a pool of workers; a thread is held only by work that blocks.
 */
public final class LeaderLease implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderLease.class);
    private static final Duration LONGEST_REST = Duration.ofDays(365);

    private final LeaseSettings settings;
    private final LeaseStore leaseStore;
    private final @Nullable StateStore stateStore;
    private final LeaseMemory memory;
    private final LeaseCounters counters = new LeaseCounters();
    private final ListenerCalls listeners = new ListenerCalls();
    private final Observers observers = new Observers();
    private final LeaderState currentState = new CurrentState();
    private final String firstHolder;
    private final List<CrashDetector> crashDetectors =
            new CopyOnWriteArrayList<>(List.of(new HostProcess(Path.of("/proc"))));
    private Transactions transactions = Transactions.NONE;
    private Logger log = LOG;
    private volatile LeaseThreads threads = LeaseThreads.SHARED;
    private volatile @Nullable LeaseRunner runner;

    /**
     * A lease that does not contend yet.
     *
     * @param settings the settings
     * @param leaseStore what the lease is kept in
     * @param stateStore what the state is kept in; null for a lease without state
     */
    public LeaderLease(LeaseSettings settings, LeaseStore leaseStore, @Nullable StateStore stateStore) {
        this.settings = settings;
        this.leaseStore = leaseStore;
        this.stateStore = stateStore;
        this.memory = new LeaseMemory(settings.ttl());
        this.firstHolder = HolderIds.newHolderId(settings.holderPrefix());
    }

    /**
     * Adds a listener. Allowed until the lease is started.
     *
     * @param listener the listener
     * @throws IllegalStateException when the lease is started
     */
    public synchronized void addListener(LeaseListener listener) {
        requireNotStarted("listeners");
        listeners.add(listener);
    }

    /**
     * Adds an observer. Allowed until the lease is started.
     *
     * @param observer the observer
     * @throws IllegalStateException when the lease is started
     */
    public synchronized void addObserver(LeaseObserver observer) {
        requireNotStarted("observers");
        observers.add(observer);
    }

    /**
     * Lets commits of the state be part of the application's transactions, from the next start on.
     *
     * @param known the transactions of the framework that the application uses
     */
    public synchronized void joinTransactions(Transactions known) {
        transactions = known;
    }

    /** Replaces the clock and the threads, so that a test can move time by hand. Call it before the first start. */
    void runOn(LeaseThreads own) {
        threads = own;
    }

    /** Stops logging who leads, from the next start on. For a lease that is a part of something which logs that itself. */
    public synchronized void logWarningsOnly() {
        log = NOPLogger.NOP_LOGGER;
    }

    /**
     * Adds a detector that can find out whether a leader's process has ended, so that this process can take over at once.
     * Processes on the same Linux host find that out by themselves. Allowed until the lease is started.
     *
     * @param detector the detector; the other instances need one of its kind, too
     * @throws IllegalStateException when the lease is started
     */
    public synchronized void addCrashDetector(CrashDetector detector) {
        requireNotStarted("crash detectors");
        crashDetectors.add(detector);
    }

    /**
     * Turns off all crash detectors, also those that are added later. This process then waits for the ttl when a leader crashes.
     * It doesn't name itself in the lease, so other instances, of any release, wait for its ttl, too. Use it if processes or
     * running machines are cloned. Allowed until the lease is started.
     *
     * @throws IllegalStateException when the lease is started
     */
    public synchronized void disableCrashDetection() {
        if (isStarted()) {
            throw new IllegalStateException("Lease " + settings.name() + " is started; disable crash detection before");
        }
        memory.disableCrashDetection();
    }

    /**
     * Begins to contend, and returns at once. Does nothing where it contends already. Allowed again after a close; each start
     * is another holder, with an id of its own.
     */
    public synchronized void start() {
        if (isStarted()) {
            return;
        }
        String holder = runner == null ? firstHolder : HolderIds.newHolderId(settings.holderPrefix());
        LeaseRunner next = new LeaseRunner(newContext(holder, memory, crashDetectors), threads);
        log.info("Lease {}: {} joined the leader election at {}", settings.name(), holder, leaseStore.location());
        LeaseRunner before = runner;
        runner = next;
        try {
            next.start();
        } catch (RuntimeException | Error e) {
            // Otherwise it would count as started.
            runner = before;
            throw e;
        }
    }

    private synchronized LeaseContext newContext(String holder, LeaseMemory known, List<CrashDetector> detectors) {
        return new LeaseContext(
                settings,
                holder,
                leaseStore,
                stateStore,
                threads.clock(),
                known,
                counters,
                listeners,
                observers,
                threads.workers(),
                threads.begins(),
                transactions,
                log,
                detectors);
    }

    /**
     * Checks that a new instance could lead once the lease is free: the stores can be used, and the state is readable, belongs
     * to this lease and wasn't lost. Claims nothing, and blocks while it reads the stores.
     *
     * @throws LeaseStoreException if the lease can't be used, or the state belongs to another lease
     * @throws io.leasehold.state.StateStoreException if the state can't be used
     * @throws io.leasehold.store.LeaseConfigurationException if a store is misconfigured
     */
    public void check() throws LeaseStoreException {
        leaseStore.check();
        if (stateStore != null) {
            stateStore.check();
            Map<String, String> unused = stateStore.snapshot();
        }
        LeaseContext context = newContext(firstHolder, new LeaseMemory(settings.ttl()), List.of());
        new Standby(context, new CrashWatch(context, () -> {}), (claim, session) -> {}).check();
    }

    /**
     * Begins to give the lease up, where it is held, and returns at once: the listeners stop, the lease is released when they
     * have, and another can claim it. This process contends again after a ttl, or when another has led.
     */
    public void stepDown() {
        LeaseRunner now = runner;
        if (now != null) {
            now.election().stepDown();
        }
    }

    /**
     * Lets this process rest, for example before maintenance: it gives the lease up if it holds it, and doesn't lead before the
     * time is over, even if nobody else does. It stays a standby. This object remembers the rest when it is closed and started
     * again.
     *
     * @param time how long, from now on; zero ends the rest
     * @throws IllegalArgumentException when the time is negative or longer than 365 days
     */
    public void rest(Duration time) {
        if (time.isNegative() || time.compareTo(LONGEST_REST) > 0) {
            throw new IllegalArgumentException("A rest of " + time + " isn't possible. Choose from 0 to 365 days");
        }
        memory.rest(threads.clock(), time);
        if (time.isZero()) {
            log.info("Lease {}: this instance may lead again", settings.name());
        } else {
            log.info("Lease {}: this instance rests, and won't lead for {}", settings.name(), time);
            stepDown();
        }
    }

    /**
     * Lets other instances claim the lease before this one, or ends that. This process then claims it only if nobody else does
     * for a renew interval. If it holds the lease, it keeps it. This is for sharing several leases among the instances.
     *
     * @param first whether others go first
     */
    public void letOthersGoFirst(boolean first) {
        memory.letOthersGoFirst(first);
        LeaseRunner now = runner;
        if (now != null) {
            now.wake();
        }
    }

    /**
     * Whether this process holds the lease now. It costs one volatile read and two clock reads; no I/O, no lock.
     *
     * @return true until the term's deadline, whatever any thread is doing
     * @see Lease#isHeld()
     */
    public boolean isHeld() {
        Lease lease = lease();
        return lease != null && lease.isHeld();
    }

    /**
     * The epoch of the current term: the fencing token for whoever can check it.
     *
     * @return the epoch
     * @throws NotHolderException where the lease is not held
     */
    public long requireEpoch() {
        return requireCurrent().epoch();
    }

    /**
     * The current term.
     *
     * @return the term that is held now, or empty
     */
    public Optional<Lease> current() {
        Lease lease = lease();
        return lease != null && lease.isHeld() ? Optional.of(lease) : Optional.empty();
    }

    /**
     * The state of whatever term is current at each call. Where work may outlive its term in this process, use {@link
     * Lease#state()}, which refuses once that one term has ended.
     *
     * @return the state
     * @throws IllegalStateException when the lease was made without a state store
     */
    public LeaderState state() {
        if (stateStore == null) {
            throw new IllegalStateException("Lease " + settings.name() + " has no state store");
        }
        return currentState;
    }

    /**
     * Replaces the whole state, for example with a backup. The term ends with {@link SurrenderReason#STATE_CHANGED}: the
     * listeners stop their work, the entries are written as the term's last commit, and the lease is released. The next term
     * begins with these entries, in this process or another. Blocks until they are durable or the term is over, so the leader's
     * own work must not call it. Fails like a commit of {@link LeaderState}, and joins no transaction.
     *
     * <p>Not guaranteed: that a thread which no listener stops leaves the entries alone in the next term. Give such a thread
     * {@link Lease#state()}.
     *
     * @param entries the new state
     * @throws NotHolderException if this process doesn't lead, the term is already ending, or the work doesn't stop before the
     *     deadline; nothing was written
     * @throws IllegalStateException if the lease has no state store
     */
    public void replaceState(Map<String, String> entries) {
        TermState state = requireCurrent().termState();
        if (state == null) {
            throw new IllegalStateException("Lease " + settings.name() + " has no state store");
        }
        state.replace(entries);
    }

    /**
     * How this process stands. Costs no I/O.
     *
     * @return a snapshot
     */
    public LeaseStatus status() {
        LeaseRunner now = runner;
        return now == null
                ? LeaseStatus.notStarted(firstHolder)
                : now.election().status();
    }

    /**
     * What has happened since this object was made. Costs no I/O.
     *
     * @return a snapshot
     */
    public LeaseCounts counts() {
        return counters.counts();
    }

    /**
     * Where the lease is kept.
     *
     * @return the store's name for the place
     */
    public String location() {
        return leaseStore.location();
    }

    /**
     * The settings.
     *
     * @return the settings that this lease was made with
     */
    public LeaseSettings settings() {
        return settings;
    }

    /**
     * Stops contending. Where the lease is held it surrenders, waits for the listeners, at most until the deadline, and
     * releases the lease if they have stopped. A lease store that hangs is waited for a renew interval longer. Called
     * from a listener it does not wait. An interrupt ends the wait, not the closing; the thread's flag stays set. Does
     * nothing where it does not contend.
     */
    @Override
    public void close() {
        LeaseRunner now = runner;
        if (now == null) {
            return;
        }
        now.election().close();
        if (!listeners.isCalling() && !now.awaitFinish()) {
            LOG.warn(
                    "Lease {}: the lease store or a listener is still busy at the close; the lease is {}",
                    settings.name(),
                    now.election().lease() == null ? "not held" : "left to run out");
        }
    }

    private void requireNotStarted(String what) {
        if (isStarted()) {
            throw new IllegalStateException("Lease " + settings.name() + " is started; add " + what + " before");
        }
    }

    private boolean isStarted() {
        LeaseRunner now = runner;
        return now != null && !now.election().isClosing();
    }

    private @Nullable Lease lease() {
        LeaseRunner now = runner;
        return now == null ? null : now.election().lease();
    }

    private Lease requireCurrent() {
        return current()
                .orElseThrow(() -> new NotHolderException(
                        "Lease " + settings.name() + " is not held by this process; another instance may lead"));
    }

    /** The state of whatever term is current when it is called. */
    private final class CurrentState implements LeaderState {
        @Override
        public Map<String, String> entries() {
            return requireCurrent().state().entries();
        }

        @Override
        public void commit(Map<String, String> entries, Set<String> removals) {
            requireCurrent().state().commit(entries, removals);
        }

        @Override
        public void fence() {
            requireCurrent().state().fence();
        }

        @Override
        public long epoch() {
            return requireCurrent().epoch();
        }
    }
}
