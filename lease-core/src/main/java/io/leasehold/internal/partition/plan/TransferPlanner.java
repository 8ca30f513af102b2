package io.leasehold.internal.partition.plan;

import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.partition.member.View;
import io.leasehold.internal.partition.plan.Instances.Instance;
import io.leasehold.internal.partition.work.OwnedPartition;
import io.leasehold.internal.partition.work.OwnedPartition.Stage;
import io.leasehold.internal.partition.work.PartitionRunner;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partitions that leave this instance, and their receivers. Safety doesn't depend on it. Used by one
 * thread.
 *
 * <p>Only partitions beyond this instance's share leave. A receiver must have renewed twice in its term, and recently.
 * Any other instance is left out when the shares are computed. Running work stops in batches, one poll after its
 * receiver was announced. Partitions whose work hasn't begun move at once.
 *
 * <p>If a term is ending and some of its work is slow to stop, the partitions that have stopped are transferred without
 * waiting for the rest. A lone instance transfers them to its next member lease. The ending term changes its acceptance
 * to {@code extra}, so that no partitions are sent back to it.
 */
public final class TransferPlanner {
    /** Partitions move in batches, so that the work on the others continues instead of waiting in a queue. */
    private static final int STOPS_AT_ONCE = 20;

    /** Instances that start together get their shares in one step. This limits the wait for one that keeps restarting. */
    private static final int INTERVALS_FOR_NEWCOMERS = 2;

    /** Which partitions leave first. The last group never does. */
    private enum Rank {
        REFUSED,
        NOT_BEGUN,
        IN_EXTRA_LEASE,
        RUNNING,
        UNMOVABLE
    }

    private final PartitionContext context;
    private final PartitionRunner runner;
    private final Map<Integer, Long> announcedNs = new HashMap<>();
    private @Nullable Long unbalancedSinceNs;
    private int stopsLeft;
    private long lastStopNs;

    public TransferPlanner(PartitionContext context, PartitionRunner runner) {
        this.context = context;
        this.runner = runner;
        this.lastStopNs = context.nowNs();
    }

    /** The member lease that each partition is at, or is about to go to. */
    public IntUnaryOperator owners(View view) {
        return number -> {
            OwnedPartition own = runner.get(number);
            return own == null || own.stays() ? view.assignment(number).member() : own.receiver();
        };
    }

    /**
     * Marks the partitions that have to stop. Returns the receivers to announce.
     *
     * @param movesToRecords whether work in the shared layout has to begin again
     */
    public Set<Integer> plan(View view, Instances instances, Instance self, boolean movesToRecords) {
        List<OwnedPartition> staying = runner.all().stream()
                .filter(partition -> partition.stays() && !partition.term().isSurrendering())
                .toList();
        // Other threads change the stages meanwhile, so each rank is taken once.
        Map<OwnedPartition, Rank> ranks = new LinkedHashMap<>();
        staying.forEach(partition -> ranks.put(partition, rank(partition, self)));
        Set<Integer> announced = view.state(self.lease()).receivers();
        stopsLeft = STOPS_AT_ONCE - stopping() - arriving(view, announced);
        Map<OwnedPartition, Integer> leaving = choose(view, instances, self, ranks);
        Set<Integer> receivers = transfer(leaving, ranks, announced, instances);
        ranks.keySet().removeAll(leaving.keySet());
        ranks.forEach((partition, rank) -> {
            boolean runs = rank == Rank.RUNNING || rank == Rank.IN_EXTRA_LEASE;
            if (partition.term().member() != self.lease()) {
                if (!runs || stopsLeft-- > 0) {
                    partition.transferTo(self.lease());
                }
            } else if (runs && movesToRecords && partition.layout() == Layout.SHARED && stopsLeft-- > 0) {
                partition.stop();
            }
        });
        return receivers;
    }

    /** Work that is slow to stop, or fails to, delays the next transfers by one poll at most. */
    private int stopping() {
        return (int) runner.all().stream()
                .filter(partition -> partition.is(Stage.ENDING)
                        ? partition.endFailure() == null && partition.inStageNs() < context.pollNs()
                        : partition.is(Stage.STOPPED) && !partition.stays())
                .count();
    }

    /** The backlog of the receivers. A receiver that is stuck delays the next transfers by one poll at most. */
    private int arriving(View view, Set<Integer> receivers) {
        if (context.nowNs() - lastStopNs >= context.pollNs()) {
            return 0;
        }
        return (int) IntStream.range(0, view.count())
                .filter(partition ->
                        receivers.contains(view.assignment(partition).member()) && view.isArriving(partition))
                .count();
    }

    private static Rank rank(OwnedPartition partition, Instance self) {
        if (self.refuses(partition.number())) {
            return Rank.REFUSED;
        }
        if (partition.isEnding() || partition.obstacle() != null) {
            return Rank.UNMOVABLE;
        }
        if (partition.is(Stage.NEW) || partition.is(Stage.QUEUED) || partition.is(Stage.OPENING)) {
            return Rank.NOT_BEGUN;
        }
        return partition.term().member() == self.lease() ? Rank.RUNNING : Rank.IN_EXTRA_LEASE;
    }

    /** The partitions beyond this instance's share, each with its receiver. */
    private Map<OwnedPartition, Integer> choose(
            View view, Instances instances, Instance self, Map<OwnedPartition, Rank> ranks) {
        Map<String, Shares.Load> loads = instances.loads(Instance::steady, owners(view));
        Shares shares = new Shares(
                loads, loads.values().stream().mapToInt(Shares.Load::partitions).sum());
        Map<String, Integer> transfers = shares.transfers(self.id());
        Map<OwnedPartition, Integer> leaving = new LinkedHashMap<>();
        if (transfers.isEmpty()) {
            return leaving;
        }
        List<OwnedPartition> candidates = ranks.keySet().stream()
                .filter(partition -> ranks.get(partition) != Rank.UNMOVABLE)
                .sorted(Comparator.<OwnedPartition, Rank>comparing(
                                partition -> ranks.getOrDefault(partition, Rank.UNMOVABLE))
                        .thenComparing(OwnedPartition::number, Comparator.reverseOrder()))
                .toList();
        // Refused partitions count towards the surplus, so that no healthy one leaves if no receiver accepts them.
        long healthy = shares.surplus(self.id())
                - ranks.values().stream().filter(Rank.REFUSED::equals).count();
        for (OwnedPartition partition : candidates) {
            boolean isRefused = ranks.get(partition) == Rank.REFUSED;
            Instance receiver = isRefused || healthy > 0 ? receiverOf(partition, instances, transfers) : null;
            if (receiver != null) {
                transfers.merge(receiver.id(), -1, Integer::sum);
                leaving.put(partition, receiver.lease());
                healthy -= isRefused ? 0 : 1;
            }
        }
        return leaving;
    }

    private static @Nullable Instance receiverOf(
            OwnedPartition partition, Instances instances, Map<String, Integer> transfers) {
        return instances.all().stream()
                .filter(other -> transfers.getOrDefault(other.id(), 0) > 0 && !other.refuses(partition.number()))
                .findFirst()
                .orElse(null);
    }

    /** Running work stops only after its receiver has had time to see the announcement, so that the pause is short. */
    private Set<Integer> transfer(
            Map<OwnedPartition, Integer> leaving,
            Map<OwnedPartition, Rank> ranks,
            Set<Integer> announced,
            Instances instances) {
        long nowNs = context.nowNs();
        if (leaving.isEmpty() || unbalancedSinceNs == null) {
            unbalancedSinceNs = nowNs;
        }
        boolean waitsForNewcomers = !instances.all().stream().allMatch(Instance::steady)
                && nowNs - unbalancedSinceNs < INTERVALS_FOR_NEWCOMERS * context.intervalNs();
        Set<Integer> receivers = new TreeSet<>();
        leaving.forEach((partition, receiver) -> {
            Rank rank = ranks.get(partition);
            if (rank == Rank.REFUSED || rank == Rank.NOT_BEGUN) {
                partition.transferTo(receiver);
            } else if (!waitsForNewcomers) {
                receivers.add(receiver);
                long sinceNs = announcedNs.computeIfAbsent(receiver, unused -> nowNs);
                if (announced.contains(receiver) && nowNs - sinceNs >= context.pollNs() && stopsLeft-- > 0) {
                    lastStopNs = nowNs;
                    partition.transferTo(receiver);
                }
            }
        });
        runner.all().stream()
                .filter(partition -> !partition.stays() && announced.contains(partition.receiver()))
                .forEach(partition -> receivers.add(partition.receiver()));
        announcedNs.keySet().retainAll(receivers);
        return receivers;
    }

    /**
     * Spreads the stopped partitions of a term whose other work doesn't stop over the instances.
     *
     * @param self this instance in a later term; null if it has none
     */
    public void planStoppedEarly(Collection<Instance> instances, String ownId, @Nullable Instance self) {
        List<Instance> others = new ArrayList<>(instances);
        others.removeIf(other -> !other.steady() || other.id().equals(ownId));
        if (others.isEmpty() && self != null) {
            others.add(self);
        }
        List<OwnedPartition> stoppedEarly = others.isEmpty() ? List.of() : runner.stoppedEarly();
        for (int i = 0; i < stoppedEarly.size(); i++) {
            stoppedEarly.get(i).transferTo(others.get(i % others.size()).lease());
        }
    }
}
