package io.leasehold.upgrade;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Commits the epoch of each partition that it gets, and writes the epoch that it found there to the journal. */
final class PartitionWork implements Partitions.Handler {
    private final Path journal;
    private final Set<Integer> working = ConcurrentHashMap.newKeySet();
    private final Partitions partitions;

    PartitionWork(StoreClient client, String holder, Path journal) {
        this.journal = journal;
        this.partitions = Shards.create(client, holder, Fixture.PARTITIONS, this);
    }

    void start() {
        partitions.start();
    }

    @Override
    public void begin(Partition partition) {
        String found = partition.state().get("epoch").orElse("0");
        ReleaseProgram.append(journal, partition.number() + " after " + found + " begins " + partition.epoch());
        String epoch = Long.toString(partition.epoch());
        // Only the first worker writes the second entry, so it shows whether the checkpoints move whole.
        partition
                .state()
                .commit(
                        found.equals("0")
                                ? Map.of("epoch", epoch, "größe", "注文 " + partition.number())
                                : Map.of("epoch", epoch));
        working.add(partition.number());
    }

    @Override
    public void end(Partition partition) {
        working.remove(partition.number());
        ReleaseProgram.append(journal, partition.number() + " ends " + partition.epoch());
    }

    int count() {
        return working.size();
    }

    void close() {
        partitions.close();
    }
}
