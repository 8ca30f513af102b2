package io.leasehold.partition;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** One instance of a {@link Deployment}, with real threads and its own connections. */
final class RunningInstance implements Partitions.Handler {
    private final String name;
    private final RecordedWork work;
    private final Partitions partitions;

    /** In the order of their numbers. */
    private final List<LeaderLease> leases = new CopyOnWriteArrayList<>();

    private volatile Consumer<Partition> beforeBegin = partition -> {};
    private volatile Consumer<Partition> beforeEnd = partition -> {};

    RunningInstance(LeaseSettings settings, int count, SharedStore.Client client, RecordedWork work) {
        this.name = settings.holderPrefix();
        this.work = work;
        this.partitions = new Partitions(settings, count, 1, member -> client.open(member.name()), this);
        partitions.prepareLeases(leases::add);
    }

    Partitions partitions() {
        return partitions;
    }

    void beforeBegin(Consumer<Partition> action) {
        beforeBegin = action;
    }

    void beforeEnd(Consumer<Partition> action) {
        beforeEnd = action;
    }

    void reportStuckSoon() {
        partitions.reportStuckAfter(Duration.ofMillis(500));
    }

    @Override
    public void begin(Partition partition) {
        beforeBegin.accept(partition);
        work.begin(name, partition);
    }

    @Override
    public void end(Partition partition) {
        beforeEnd.accept(partition);
        work.end(name, partition);
    }

    Set<Integer> working() {
        return work.of(name);
    }

    /** The numbers of the member leases that it holds. */
    List<Integer> heldLeases() {
        return IntStream.range(0, leases.size())
                .filter(number -> leases.get(number).isHeld())
                .boxed()
                .toList();
    }

    Partition partition(int number) {
        return partitions.held().stream()
                .filter(partition -> partition.number() == number)
                .findFirst()
                .orElseThrow();
    }

    @Override
    public String toString() {
        return name + " holds the leases " + heldLeases() + ", works on " + working() + ", and reports "
                + partitions.status().failure() + ", " + partitions.stateFailure() + ", "
                + partitions.problems().stream().limit(3).toList();
    }
}
