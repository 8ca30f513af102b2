package io.leasehold.partition;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.Workers;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Spreads work in a number of partitions over all instances. Each partition is worked on by one instance at a time, and each
 * instance gets its share. Safe for use by several threads.
 *
 * <p>An instance that joins gets its share from the others, one partition after the other, as soon as their work has stopped. If
 * an instance leaves or fails, another one takes over its partitions, and shares them out. Nothing moves while nothing changes.
 */
public final class Partitions implements AutoCloseable {
    /** More would make the state of a seat too large to be written with each commit. */
    private static final int MOST = 10_000;

    /** The log names no more partitions than these at a time. */
    private static final int MOST_NAMED = 100;

    /** One may fail while another instance begins a term. */
    private static final int LOOKS_BEFORE_WARNING = 3;

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    /**
     * The work. For each partition the calls come in strict pairs, one at a time; those for different partitions come on
     * several threads at once.
     */
    public interface Handler {

        /**
         * Starts the work on a partition, and returns. After an exception, {@link #end} is called, and this again later.
         * Transactions on the calling thread are fenced, as in {@link Partitions#forEach}.
         *
         * @param partition the partition
         */
        default void begin(Partition partition) {}

        /**
         * Stops the work on a partition, and returns only when it has stopped. Another instance may begin then. If this throws,
         * the work is assumed to go on, and this is called again. Its transactions aren't fenced, because it also has to
         * run after the partition was lost.
         *
         * @param partition the partition
         */
        default void end(Partition partition) {}
    }

    /**
     * Where one of the leases behind the partitions is kept.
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
     * @param free how many no instance has; they are taken over soon
     * @param moved how many this instance has given to others since the start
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

    /** The leases since the last start, and the unverified renewals before it. */
    private record Renewals(List<LeaderLease> leases, long earlier) {}

    private final LeaseSettings settings;
    private final int count;
    private final int weight;
    private final Function<LeaseSettings, Stores> stores;
    private final Handler handler;
    private Consumer<LeaderLease> preparation = lease -> {};
    private Transactions transactions = Transactions.NONE;
    private Supplier<String> note = () -> "";
    private Logger log = LOG;
    private boolean isHint;
    private volatile @Nullable Spread spread;
    private volatile Renewals renewals = new Renewals(List.of(), 0);
    /** The partitions that the last look has found here, and those that the log tells of. */
    private List<Integer> seen = List.of();

    private List<Integer> told = List.of();
    private int failures;
    private volatile @Nullable String failure;
    private volatile @Nullable Thread looking;

    /**
     * Creates the partitions. {@link #start()} makes this instance take part.
     *
     * @param settings the settings of the leases behind it, which are named {@code <name>-<number>}
     * @param count how many partitions there are, the same on all instances; 1 to 10,000
     * @param weight how many partitions this instance gets in relation to others; usually 1
     * @param stores makes the stores of a lease with these settings; the settings' name tells which one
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
     * Lets the caller add observers and crash detectors to each lease behind the partitions.
     *
     * @param prepare called for each lease before it is started
     */
    public synchronized void prepareLeases(Consumer<LeaderLease> prepare) {
        preparation = prepare;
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
     * Lets this instance tell the others something about itself, from the next start on.
     *
     * @param text a short text; asked for often, and written into the store when it has changed
     */
    public synchronized void tellOthers(Supplier<String> text) {
        note = text;
    }

    /**
     * What the instances tell each other about themselves, as this one last saw it. Costs no I/O.
     *
     * @return the text of each instance, by the id that it has in {@link Status#instances()}
     */
    public Map<String, String> notes() {
        Spread now = spread;
        return now == null ? Map.of() : now.notes();
    }

    /**
     * Makes the partitions a mere hint for the instances, from the next start on: who has what is not logged, and other
     * instances may count with another number of partitions.
     */
    public synchronized void useAsHint() {
        log = NOPLogger.NOP_LOGGER;
        isHint = true;
    }

    /**
     * Stops logging which instance has which partitions, from the next start on.
     *
     * @deprecated Set the level of this class's logger to WARN.
     */
    @Deprecated
    public synchronized void logWarningsOnly() {
        log = NOPLogger.NOP_LOGGER;
    }

    /**
     * What the partitions are called.
     *
     * @return the name from the settings
     */
    public String name() {
        return settings.name();
    }

    /**
     * Runs {@link LeaderLease#check()} for each lease that an instance has used, and for the one that a further instance would
     * use. Claims nothing. Calls the function that makes the stores, as a start does.
     *
     * @throws LeaseStoreException if one of the leases can't be used
     */
    public void check() throws LeaseStoreException {
        boolean used = true;
        for (int number = 0; used; number++) {
            LeaseSettings member = settings.named(settings.name() + "-" + number);
            Stores opened = stores.apply(member);
            new LeaderLease(member, opened.lease(), opened.state()).check();
            used = number == 0 || opened.lease().read().epoch() > 0;
        }
    }

    /** Takes part, and returns at once. Does nothing if this instance does already. Allowed again after a close. */
    public synchronized void start() {
        if (looking != null) {
            return;
        }
        List<LeaderLease> leases = new CopyOnWriteArrayList<>();
        renewals = new Renewals(leases, unverifiedRenews());
        Consumer<LeaderLease> prepare = preparation.andThen(leases::add);
        Transactions known = transactions;
        Supplier<String> said = note;
        String id = newId();
        Spread started = new Spread(
                settings.name(),
                count,
                isHint ? 0 : count,
                () -> new SeatState.Member(id, weight, said.get()),
                (number, own) -> seat(number, own, prepare, known),
                handler,
                Workers.SHARED,
                known,
                this::lookSoon);
        Spread before = spread;
        if (before != null) {
            started.continueFrom(before);
        }
        spread = started;
        Thread thread = Workers.daemons("lease-partitions").newThread(() -> Workers.repeat(() -> round(started)));
        log.info("{}: {} shares {} partitions with the other instances", settings.name(), id, count);
        looking = thread;
        seen = List.of();
        told = List.of();
        failures = 0;
        try {
            thread.start();
        } catch (OutOfMemoryError e) {
            looking = null;
            throw e;
        }
    }

    /** As long as a holder's id, and as unlike any other. */
    private String newId() {
        return settings.holderPrefix() + UUID.randomUUID().toString().substring(23);
    }

    private Seat seat(int number, LeaseSeat.Owner owner, Consumer<LeaderLease> prepare, Transactions known) {
        LeaseSettings own = settings.named(settings.name() + "-" + number);
        Stores kept = stores.apply(own);
        LeaderLease lease = new LeaderLease(own, kept.lease(), kept.state());
        lease.joinTransactions(known);
        lease.logWarningsOnly();
        prepare.accept(lease);
        return new LeaseSeat(number, kept, lease, owner);
    }

    private void lookSoon() {
        LockSupport.unpark(looking);
    }

    /** Looks once and rests; returns whether to go on. */
    private boolean round(Spread started) {
        long restNs = settings.renewInterval().toNanos() / Spread.LOOKS_PER_RENEWAL;
        try {
            if (started.look()) {
                restNs = Math.min(restNs, Spread.SHORT_REST_NS);
            } else {
                tellWhatIsHeld(started.held());
            }
            if (failures >= LOOKS_BEFORE_WARNING) {
                LOG.info("{}: the partitions are shared with the other instances again", settings.name());
            }
            failures = 0;
            failure = null;
        } catch (RuntimeException e) {
            if (++failures >= LOOKS_BEFORE_WARNING) {
                failure = String.valueOf(e.getMessage());
            }
            if (failures == LOOKS_BEFORE_WARNING) {
                LOG.warn(
                        "{}: can't share the partitions with the other instances; going on as before, and retrying. {}",
                        settings.name(),
                        failure);
            }
            LOG.debug("{}: the partitions could not be shared", settings.name(), e);
        }
        if (looking == Thread.currentThread()) {
            LockSupport.parkNanos(this, restNs);
        }
        return looking == Thread.currentThread();
    }

    /** Once for a change, when no more seems to come. */
    private void tellWhatIsHeld(List<Partition> held) {
        List<Integer> now = held.stream().map(Partition::number).toList();
        if (now.equals(seen) && !now.equals(told)) {
            String numbers = now.isEmpty() || now.size() > MOST_NAMED ? "" : ": " + now;
            log.info("{}: this instance works on {} of {} partitions{}", settings.name(), now.size(), count, numbers);
            told = now;
        }
        seen = now;
    }

    /**
     * The partitions that this instance works on now. Costs no I/O.
     *
     * @return a snapshot, in the order of their numbers
     */
    public List<Partition> held() {
        Spread now = spread;
        return now == null ? List.of() : now.held();
    }

    /**
     * Does something for each partition that this instance works on, one after the other. A partition goes to another instance
     * only after the action for it has returned. If the action throws for one partition, it still runs for the
     * others, and then the exception is thrown.
     *
     * @param action what to do; partitions that are to go away meanwhile are left out
     */
    public void forEach(Consumer<Partition> action) {
        RuntimeException failure = null;
        for (Partition partition : held()) {
            try {
                partition.use(action);
            } catch (RuntimeException e) {
                if (failure == null) {
                    failure = e;
                } else if (failure != e) {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * How the partitions are spread. Costs no I/O.
     *
     * @return a snapshot
     */
    public Status status() {
        Spread now = spread;
        return now == null ? new Status(count, 0, 0, count, 0, Map.of(), failure) : now.status(failure);
    }

    /**
     * How many renewals this instance could not confirm. Costs no I/O.
     *
     * @return the sum of {@link io.leasehold.LeaseStatus#unverifiedRenews()} over the leases behind the partitions
     */
    public long unverifiedRenews() {
        Renewals now = renewals;
        return now.earlier()
                + now.leases().stream()
                        .mapToLong(lease -> lease.status().unverifiedRenews())
                        .sum();
    }

    /**
     * How many renewals in a row this instance could not confirm. Costs no I/O.
     *
     * @return the highest {@link io.leasehold.LeaseStatus#unverifiedStreak()} of the leases behind the partitions
     */
    public long unverifiedStreak() {
        return renewals.leases().stream()
                .mapToLong(lease -> lease.status().unverifiedStreak())
                .max()
                .orElse(0);
    }

    /** Stops the work on all partitions, waits for that, and lets the other instances take over at once. */
    @Override
    public void close() {
        Thread thread;
        Spread now;
        synchronized (this) {
            thread = looking;
            now = spread;
            looking = null;
        }
        if (thread == null || now == null) {
            return;
        }
        LockSupport.unpark(thread);
        now.seats().close();
        join(thread);
        CompletableFuture.allOf(now.seats().all().stream()
                        .map(seat -> CompletableFuture.runAsync(seat::leave, Partitions::run))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    /** Runs a task on a worker, or on this thread if no worker can be started. */
    private static void run(Runnable task) {
        try {
            Workers.SHARED.execute(task);
        } catch (OutOfMemoryError e) {
            task.run();
        }
    }

    /** A look may hang in a store. An interrupt ends the wait, not the closing. */
    private void join(Thread thread) {
        try {
            thread.join(settings.renewInterval().toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
