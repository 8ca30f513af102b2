package io.leasehold.partition;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.MemberElections;
import io.leasehold.internal.partition.Overview;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.internal.partition.Poller;
import io.leasehold.internal.partition.Rebalancer;
import io.leasehold.internal.partition.member.ConfiguredMemberStore;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.member.Setup;
import io.leasehold.internal.partition.work.ForEach;
import io.leasehold.internal.partition.work.OwnedPartition;
import io.leasehold.internal.partition.work.Replacements;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Spreads work in a number of partitions over all instances. One instance at a time works on each partition, and each instance
 * gets its share. Thread-safe.
 *
 * <p>An instance that joins gets its share from the others, as soon as their work on each partition has stopped. If an instance
 * leaves or fails, its partitions go straight to their next owners. A partition whose work can't begin goes to another instance.
 * Nothing else moves.
 */
public final class Partitions implements AutoCloseable {
    /** The state of a member lease can hold an assignment for each partition, and is written whole with each transfer. */
    private static final int MOST = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    static {
        PartitionWiring.ACCESSOR.register(Partitions.class, partitions -> partitions.wiring);
    }

    /**
     * The work. For each partition the calls come in strict pairs, one at a time; those for different partitions come on
     * several threads at once.
     */
    public interface Handler {

        /**
         * Starts the work on a partition, and returns. After an exception, {@link #end} is called, and this again later, here or
         * on another instance.
         * Transactions on the calling thread are fenced, as in {@link Partitions#forEach}.
         *
         * @param partition the partition
         */
        default void begin(Partition partition) {}

        /**
         * Stops the work on a partition, and returns only when it has stopped. Another instance may begin then. If this throws,
         * the work is assumed to go on, and this is called again. Its transactions aren't fenced, because it also has to
         * run after the partition was lost. A commit then throws, as it does after an edit of the partition's record. Catch that
         * exception, or the partition can't begin here again.
         *
         * @param partition the partition
         */
        default void end(Partition partition) {}
    }

    /**
     * The stores of one member lease.
     *
     * @param lease the store of the lease
     * @param state the store of its state
     */
    public record Stores(LeaseStore lease, StateStore state) {}

    /**
     * How the partitions are spread, as this instance last saw it.
     *
     * @param total how many partitions there are
     * @param held how many this instance works on
     * @param share how many this instance should have
     * @param free how many have no running owner, or one that keeps failing to begin their work
     * @param moved how many this instance has stopped and transferred to others since the start
     * @param instances the numbers of the partitions that each instance has, by an id that begins with the holder prefix
     * @param failure why the partitions haven't been shared with the others for a while; null if they are
     */
    public record Status(
            int total,
            int held,
            int share,
            int free,
            long moved,
            Map<String, List<Integer>> instances,
            @Nullable String failure) {}

    private final LeaseSettings settings;
    private final int count;
    private final int weight;
    private final Function<LeaseSettings, Stores> stores;
    private final Handler handler;
    private final ForEach forEach = new ForEach();
    private volatile Scheduler scheduler = Scheduler.SHARED;
    private Consumer<LeaderLease> preparation = lease -> {};
    private Transactions transactions = Transactions.NONE;
    private boolean logsOwnership = true;
    private boolean wantsRecords = true;
    private boolean started;
    private volatile @Nullable Poller poller;
    private volatile MemberElections elections = new MemberElections(0);
    private final PartitionWiring wiring;

    /**
     * Creates the partitions. {@link #start()} makes this instance take part.
     *
     * @param settings the settings of the member leases, which are named {@code <name>-<number>}
     * @param count how many partitions there are, the same on all instances; 1 to 10,000
     * @param weight how many partitions this instance gets in relation to others; usually 1
     * @param stores makes the stores of a lease with these settings; the settings' name tells which one. It is called anew
     *     after each start and for each check. Each lease store that it returns is closed after its last use
     * @param handler the work
     */
    public Partitions(
            LeaseSettings settings, int count, int weight, Function<LeaseSettings, Stores> stores, Handler handler) {
        requireBetween("partitions", count, MOST);
        requireBetween("weight", weight, 1_000);
        this.settings = settings;
        this.count = count;
        this.weight = weight;
        this.stores = stores;
        this.handler = handler;
        this.wiring = new PartitionWiring(
                () -> elections.terms(),
                new RunningCalls(settings.name(), () -> scheduler.clock().nanoTime()));
    }

    private static void requireBetween(String setting, int value, int most) {
        if (value < 1 || value > most) {
            throw LeaseConfigurationException.ofSetting(
                    setting,
                    String.valueOf(value),
                    "it must be between 1 and " + most,
                    "Choose a number in that range.");
        }
    }

    /**
     * Lets the caller add observers and crash detectors to each member lease.
     *
     * @param prepare called for each lease before it is started
     */
    public synchronized void prepareLeases(Consumer<LeaderLease> prepare) {
        preparation = prepare;
    }

    /** Replaces the clock and the workers, from the next start on. For tests. */
    synchronized void runOn(Scheduler own) {
        scheduler = own;
    }

    /**
     * Lets commits of a partition's state be part of the application's transactions, from the next start on.
     *
     * @param known the transactions of the framework that the application uses
     */
    public synchronized void joinTransactions(Transactions known) {
        transactions = known;
    }

    /**
     * Sets this instance's entry in {@link #notes()}, from the next start on.
     *
     * @param text supplies a short text; called often, and stored when it has changed
     * @deprecated This is wiring for the starter's list of instances. Applications don't need it.
     */
    @Deprecated
    public synchronized void tellOthers(Supplier<String> text) {
        wiring.publishNote(text);
    }

    /**
     * The notes that the instances have published, as this one last read them. The starter builds its list of instances from
     * them. Costs no I/O.
     *
     * @return the text of each instance, by the id that it has in {@link Status#instances()}
     */
    public Map<String, String> notes() {
        return overview().notes();
    }

    /**
     * Makes the partitions only a hint, from the next start on. Ownership isn't logged, and other instances may have another
     * number of partitions.
     *
     * @deprecated This is wiring for the starter. Set {@code lease.spread} instead.
     */
    @Deprecated
    public synchronized void useAsHint() {
        wiring.useAsHint();
    }

    /**
     * Keeps the checkpoints in the states of the member leases, from the next start on. Otherwise each partition gets a record of
     * its own once all instances support that, and older releases can't work on the partitions any more. Has no effect after
     * that switch.
     */
    public synchronized void postponeRecords() {
        wantsRecords = false;
    }

    /**
     * Sets how long a call of the handler or an action of {@link #forEach} may take before it is one of the {@link #problems()}.
     * Each commit of an action restarts its time. The call is not interrupted.
     *
     * @param time from 1 ms to 365 days; by default one minute
     * @throws LeaseConfigurationException if the time is out of that range
     */
    public synchronized void reportStuckAfter(Duration time) {
        wiring.calls().setLimit(time);
    }

    /**
     * Stops logging which instance has which partitions, from the next start on.
     *
     * @deprecated Set the level of this class's logger to WARN.
     */
    @Deprecated
    public synchronized void logWarningsOnly() {
        logsOwnership = false;
    }

    /** {@return the name from the settings} */
    public String name() {
        return settings.name();
    }

    /**
     * Lists the leases if the store can. Runs {@link LeaderLease#check()} for each lease that an instance has used, and for the one
     * that a further instance would use. Claims nothing. Makes stores of its own, and closes them.
     *
     * @throws LeaseStoreException if the listing fails, or one of the leases can't be used
     */
    public void check() throws LeaseStoreException {
        try (ConfiguredMemberStore store = new ConfiguredMemberStore(settings, stores, lease -> {})) {
            store.check();
        }
    }

    /** Joins the other instances, and returns at once. Does nothing if already started. Allowed again after a close. */
    public synchronized void start() {
        if (started) {
            return;
        }
        elections = new MemberElections(unverifiedRenews());
        Transactions known = transactions;
        Consumer<LeaderLease> defaults = lease -> {
            lease.joinTransactions(known);
            lease.logWarningsOnly();
        };
        ConfiguredMemberStore store = new ConfiguredMemberStore(
                settings, stores, defaults.andThen(preparation).andThen(elections::add));
        Supplier<String> note = wiring.note();
        Logger log = logsOwnership && !wiring.isHint() ? LOG : NOPLogger.NOP_LOGGER;
        // The random suffix is as long as that of a holder id.
        String id = settings.holderPrefix() + UUID.randomUUID().toString().substring(23);
        Poller next = new Poller(
                this::setup,
                setup -> new Rebalancer(
                        setup, () -> new MemberState.Member(id, weight, note.get()), store, Partition::new),
                store::close,
                log);
        Poller before = poller;
        if (before != null) {
            next.rebalancer().continueFrom(before.rebalancer());
        }
        poller = next;
        log.info("{}: {} shares {} partitions with the other instances", settings.name(), id, count);
        next.start();
        started = true;
    }

    private Setup setup(Runnable requestPoll) {
        return new Setup(
                settings.name(),
                count,
                wiring.isHint(),
                wantsRecords,
                settings.renewInterval().toNanos(),
                settings.ttl().toNanos(),
                wiring.calls(),
                handler,
                transactions,
                scheduler.workers(),
                scheduler.clock()::nanoTime,
                requestPoll);
    }

    /**
     * The partitions that this instance works on now. Costs no I/O.
     *
     * @return a snapshot, in the order of their numbers
     */
    public List<Partition> held() {
        Poller now = poller;
        return now == null ? List.of() : now.rebalancer().held();
    }

    /**
     * Runs an action for each partition that this instance works on, one after the other. A partition goes to another instance
     * only after the action for it has returned. If the action throws for one partition, it still runs for the
     * others, and then the exception is thrown as it is, also a checked exception or an error. An action that hangs blocks the
     * others; {@link #forEach(Executor, Consumer)} avoids that.
     *
     * @param action the action; it is skipped for a partition whose work has to stop
     */
    public void forEach(Consumer<Partition> action) {
        forEach.run(owned(), action);
    }

    /**
     * Submits an action for each partition that this instance works on, and returns without waiting for them. A partition goes
     * to another instance only after its action has returned. An exception of an action is logged.
     *
     * <p>A partition is skipped while the same action is still queued or running for it. So an action that hangs takes one
     * thread, and blocks no other partition. Two actions are the same if they are of the same class, as are those of one lambda
     * expression.
     *
     * @param executor runs the actions; it must not discard any silently
     * @param action the action; it is skipped for a partition whose work has to stop
     * @throws java.util.concurrent.RejectedExecutionException if the executor refuses an action; the next call begins with
     *     that partition
     */
    public void forEach(Executor executor, Consumer<Partition> action) {
        forEach.submit(owned(), executor, action);
    }

    private List<OwnedPartition> owned() {
        return held().stream().map(Partition::owned).toList();
    }

    /**
     * How the partitions are spread. Costs no I/O.
     *
     * @return a snapshot
     */
    public Status status() {
        Poller now = poller;
        Overview seen = overview();
        String failure = now == null ? null : now.failure();
        int held = held().size();
        // After a failure, others may have taken over what this instance had.
        int share = failure == null ? seen.share() : held;
        return new Status(
                count,
                held,
                share,
                seen.free(),
                now == null ? 0 : now.rebalancer().moved(),
                seen.instances(),
                failure);
    }

    private Overview overview() {
        Poller now = poller;
        return now == null ? Overview.beforeFirstPoll(count) : now.rebalancer().overview();
    }

    /**
     * The partitions whose work doesn't go on at this instance. Costs no I/O. A partition that has moved away because it
     * can't begin here stays listed until any partition begins here, or for 36 renew intervals.
     *
     * @return a snapshot, in the order of the partitions' numbers
     */
    public List<PartitionProblem> problems() {
        Poller now = poller;
        return now == null ? List.of() : now.rebalancer().problems();
    }

    /**
     * Why some partitions can't be taken over until an operator acts: the state of their member lease is lost or damaged. Costs
     * no I/O.
     *
     * @return the cause and the remedy; empty if there is no such partition
     */
    public Optional<String> stateFailure() {
        return Optional.ofNullable(overview().stateFailure());
    }

    /**
     * Reads the checkpoints of any partition from the store, whichever instance has it. They may be a moment old.
     *
     * @param partition the partition's number
     * @return an unmodifiable map
     * @throws IllegalArgumentException if there is no such partition
     * @throws IllegalStateException if this instance doesn't take part
     * @throws io.leasehold.state.StateStoreException if the checkpoints can't be read, or are lost
     */
    public Map<String, String> checkpoints(int partition) {
        return rebalancerFor(partition).checkpoints(partition);
    }

    /**
     * Replaces all checkpoints of a partition that this instance has. Its work stops, the entries are written, and the work
     * begins again with a new epoch. This also works if the work can't begin, or if the checkpoints are lost. Blocks until the
     * entries are durable, for a ttl at most, so the partition's own work must not call it. Joins no transaction.
     *
     * @param partition the partition's number
     * @param entries the new checkpoints; empty to remove all
     * @throws IllegalArgumentException if there is no such partition, or a key or value has no UTF-8 form
     * @throws IllegalStateException if this instance doesn't take part
     * @throws io.leasehold.NotHolderException if another instance has the partition, or its work doesn't stop in time; nothing
     *     was written
     * @throws io.leasehold.state.StateStoreException if the write has failed; its outcome is unknown
     */
    public void replaceCheckpoints(int partition, Map<String, String> entries) {
        Replacements replacements = rebalancerFor(partition).replacements();
        replacements.await(partition, replacements.submit(partition, entries));
    }

    private synchronized Rebalancer rebalancerFor(int partition) {
        if (partition < 0 || partition >= count) {
            throw new IllegalArgumentException(settings.name() + " has no partition " + partition
                    + ". Choose a number from 0 to " + (count - 1) + ".");
        }
        Poller now = poller;
        if (!started || now == null) {
            throw new IllegalStateException("The partitions of " + settings.name() + " aren't started");
        }
        return now.rebalancer();
    }

    /**
     * The number of this instance's unverified renewals. Costs no I/O.
     *
     * @return the sum of {@link io.leasehold.LeaseStatus#unverifiedRenews()} over the member leases
     */
    public long unverifiedRenews() {
        return elections.unverifiedRenews();
    }

    /**
     * The number of this instance's consecutive unverified renewals. Costs no I/O.
     *
     * @return the highest {@link io.leasehold.LeaseStatus#unverifiedStreak()} of the member leases
     */
    public long unverifiedStreak() {
        return elections.unverifiedStreak();
    }

    /**
     * Stops the work on all partitions, waits for that, and lets the other instances take over at once. Then closes the lease
     * stores. The wait has the limits of {@link LeaderLease#close()}.
     */
    @Override
    public void close() {
        Poller now;
        synchronized (this) {
            now = started ? poller : null;
            started = false;
        }
        if (now != null) {
            now.close();
        }
    }
}
