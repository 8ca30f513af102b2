package io.leasehold.internal.partition;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.partition.member.MemberLease;
import io.leasehold.internal.partition.member.MemberLease.Heartbeat;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.member.MemberStore;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.partition.work.OwnedPartition;
import io.leasehold.internal.partition.work.PartitionRunner.Callbacks;
import io.leasehold.partition.Partition;
import io.leasehold.partition.PartitionInternals;
import io.leasehold.partition.Partitions;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The real {@link Rebalancer} in a {@link World}. An old instance stands for a release without records: it writes no offer, and
 * can't parse a state with an assignment that names a record. It leaves the data that such a release has stored.
 */
final class SimulatedInstance implements Partitions.Handler, Transactions, MemberStore {
    final Rebalancer rebalancer;
    final boolean isOld;
    final List<SimulatedTerm> terms = new ArrayList<>();

    /** By the name of a partition, what its record calls if it can't be written. */
    final Map<String, Consumer<SurrenderReason>> surrenders = new HashMap<>();

    /** Stands for an instance that can continue records but offers none, which only delays the switch. */
    private final boolean postponesRecords;

    private final World world;
    private final Set<Integer> contendsFor = new TreeSet<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private boolean waits;
    private boolean polls;
    private boolean works;
    private int runningTasks;

    /** Its other threads would wait for the commit. */
    private boolean commits;

    boolean goesLast;
    boolean isPaused;
    boolean frozen;
    boolean isIdle;
    boolean lacksRecords;
    IntPredicate cannotBegin = partition -> false;
    IntPredicate cannotEnd = partition -> false;
    IntPredicate cannotRead = member -> false;

    boolean cannotReadLeases;
    String note = "";
    int attempts;
    int mostHeld;
    int reads;

    SimulatedInstance(World world, String id, int weight, boolean isOld) {
        this.world = world;
        this.isOld = isOld;
        this.postponesRecords = world.postponesRecords;
        RunningCalls calls = new RunningCalls("test", () -> world.nowNs);
        calls.setLimit(Duration.ofNanos(World.TTL * World.ROUND_NS));
        PartitionContext context = new PartitionContext(
                "test",
                world.partitions,
                false,
                world.independent,
                World.INTERVAL * World.ROUND_NS,
                World.TTL * World.ROUND_NS,
                calls,
                this,
                this::execute,
                () -> world.nowNs,
                () -> {});
        Callbacks callbacks = new Callbacks(PartitionInternals.FACTORY, this::begin, this::end);
        rebalancer = new Rebalancer(context, () -> new MemberState.Member(id, weight, note), this, callbacks);
    }

    private void execute(Runnable task) {
        if (waits) {
            task.run();
        } else {
            tasks.add(task);
        }
    }

    List<Partition> partitions() {
        return rebalancer.workedOn().stream().map(OwnedPartition::partition).toList();
    }

    List<Integer> held() {
        return partitions().stream().map(Partition::number).toList();
    }

    boolean canPoll() {
        return !frozen && !polls && !commits;
    }

    void pollIfPossible() {
        if (!canPoll()) {
            return;
        }
        polls = true;
        try {
            rebalancer.poll();
        } catch (StateStoreException | IllegalStateException e) {
            // The next poll repeats it.
        } finally {
            polls = false;
        }
        runTasks();
        mostHeld = Math.max(mostHeld, held().size());
        if (!works && !isIdle) {
            works = true;
            for (Partition partition : partitions()) {
                world.referee.work(partition);
                commits = false;
            }
            works = false;
        }
    }

    /** Other threads do so at any time, also in the middle of a poll. */
    private void runTasks() {
        while (!frozen && !tasks.isEmpty() && !world.goesWrong()) {
            runningTasks++;
            tasks.remove(world.anyOf(tasks.size())).run();
            runningTasks--;
        }
        if (!frozen && runningTasks == 0 && !waits) {
            terms.stream().filter(term -> !term.isHeld()).toList().forEach(this::end);
        }
    }

    /** Between two steps of this instance, its other threads go on, and so do other instances. */
    private void pause() {
        if (!waits) {
            world.letOthersGoOn(this);
        }
        if (!commits && !waits && !tasks.isEmpty() && world.anyOf(2) > 0) {
            runTasks();
        }
    }

    void pauseInCommit() {
        boolean within = commits;
        commits = true;
        pause();
        commits = within;
    }

    /** Called when a commit has begun, and nothing waits for it yet. */
    @Override
    public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
        pause();
        commits = !world.calm;
        return false;
    }

    @Override
    public Map<String, String> entries(TermState state) {
        return state.acknowledged();
    }

    /** A lease reports the end of a term before it begins another. */
    boolean canAcquire(SimulatedRow row) {
        return !frozen
                && !row.refusesClaims
                && contendsFor.contains(row.number)
                && terms.stream().noneMatch(term -> term.row == row);
    }

    void acquire(SimulatedRow row) {
        long epoch = Math.max(row.lease.epoch(), row.now == null ? 0 : row.now.epoch()) + 1;
        row.lease = new Heartbeat(epoch, 0, false, row.lease.state());
        try {
            row.holder = new SimulatedTerm(this, row, row.store(() -> {}).open(epoch, "holder" + epoch, "lease"));
            terms.add(row.holder);
            row.isHalfOpen = false;
        } catch (StateStoreException e) {
            row.isHalfOpen = true;
        }
    }

    /** All terms run out while nothing here moves. When the instance goes on, the work is told to stop. */
    void freeze() {
        frozen = true;
        terms.forEach(SimulatedTerm::expire);
    }

    void thaw() {
        frozen = false;
    }

    /** In good order: the work stops first. */
    void close() {
        frozen = false;
        rebalancer.leases().close();
        contendsFor.clear();
        List.copyOf(terms).forEach(this::release);
        world.instances.remove(this);
    }

    void crash() {
        freeze();
        world.instances.remove(this);
    }

    private void release(SimulatedTerm term) {
        term.surrendering = true;
        end(term);
        if (term.isHeld()) {
            term.row.renew(true);
        }
        term.expire();
    }

    /** Waits for the calls that are queued, and for the pause after an end that has failed. */
    private void end(SimulatedTerm term) {
        boolean before = waits;
        waits = true;
        while (!tasks.isEmpty()) {
            tasks.remove(0).run();
        }
        if (!rebalancer.problems().isEmpty()) {
            world.nowNs += World.ROUND_NS;
        }
        rebalancer.ends(term);
        waits = before;
        world.referee.check(() -> world.referee.requireStopped(term));
        terms.remove(term);
    }

    @Override
    public void begin(Partition partition) {
        attempts++;
        world.undisturbed(() -> world.referee.check(() -> world.referee.requireOnlyWorker(partition)));
        if (cannotBegin.test(partition.number()) || world.goesWrong()) {
            throw new IllegalStateException("can't begin");
        }
        world.referee.check(() -> world.referee.requireCheckpoints(partition));
        world.begun++;
    }

    @Override
    public void end(Partition partition) {
        if (!waits && (cannotEnd.test(partition.number()) || world.goesWrong())) {
            throw new IllegalStateException("can't end");
        }
        world.referee.ended(partition);
    }

    /** Whether this instance's release doesn't write an entry. */
    boolean omits(String key) {
        return isOld && (key.equals(MemberState.OFFER) || (key.equals(MemberState.COUNT) && !world.oldStoresCount));
    }

    /** What the releases without records do with an assignment. */
    Map<String, String> parsed(Map<String, String> entries) {
        entries.forEach((key, value) -> {
            if (isOld && key.startsWith("turn.") && !value.matches("[0-9]+ [0-9]+")) {
                throw new StateStoreException("not understood");
            }
        });
        return entries;
    }

    @Override
    public MemberLease open(int number, MemberLease.Listener listener) {
        return new Lease(world.member(number));
    }

    @Override
    public int highestMember() {
        return world.highestMember();
    }

    @Override
    public void readLeases(List<MemberLease> leases) {
        reads++;
        if (world.goesWrong() || cannotReadLeases) {
            throw new StateStoreException("no answer");
        }
        leases.forEach(lease -> ((Lease) lease).heartbeat = world.member(lease.number()).lease);
    }

    @Override
    public boolean offersRecords() {
        return continuesRecords() && !postponesRecords;
    }

    @Override
    public boolean continuesRecords() {
        return world.offersRecords && !isOld && !lacksRecords;
    }

    @Override
    public StateStore record(int partition) {
        pause();
        return world.record(partition).store(this::pause);
    }

    private final class Lease implements MemberLease {
        private final SimulatedRow row;
        private Heartbeat heartbeat = Heartbeat.UNUSED;

        Lease(SimulatedRow row) {
            this.row = row;
        }

        @Override
        public int number() {
            return row.number;
        }

        @Override
        public @Nullable SimulatedTerm term() {
            SimulatedTerm holder = row.holder;
            return holder != null && holder.instance == SimulatedInstance.this && !holder.surrendering ? holder : null;
        }

        @Override
        public Heartbeat heartbeat() {
            return heartbeat;
        }

        @Override
        public Map<String, String> readState() {
            reads++;
            pause();
            int kind = world.trouble(2);
            if (row.isHalfOpen || kind > 1 || cannotRead.test(row.number)) {
                throw new StateStoreException("no answer");
            }
            // An old answer comes only from a state that is being written, which its next renewal shows.
            StateRecord found = kind == 1 && row.holder != null ? row.before : row.now;
            return parsed(found == null ? Map.of() : found.entries());
        }

        @Override
        public boolean isClaimable() {
            return heartbeat.vacant();
        }

        @Override
        public boolean mayTakeOver() {
            return contendsFor.contains(row.number) && heartbeat.vacant();
        }

        @Override
        public @Nullable String stateFailure() {
            return null;
        }

        @Override
        public void contend(boolean othersFirst) {
            contendsFor.add(row.number);
            goesLast = othersFirst;
        }

        @Override
        public void leave() {
            contendsFor.remove(row.number);
            SimulatedTerm held = term();
            if (held != null) {
                release(held);
            }
        }
    }
}
