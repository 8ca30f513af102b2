package io.leasehold.spring.internal.stream;

import io.leasehold.internal.partition.work.PartitionState;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.work.LeaderContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the streams of a lease on each partition, between the calls of the application's own handler. Thread-safe. */
final class PartitionStreams implements Partitions.Handler {
    private final Supplier<List<StreamBean>> streams;
    private final Consumer<TransactionalState> recordNames;
    private final Partitions.Handler application;
    private final Map<Partition, Map<StreamBean, StreamRunner>> running = new ConcurrentHashMap<>();

    PartitionStreams(
            Supplier<List<StreamBean>> streams,
            Consumer<TransactionalState> recordNames,
            Partitions.Handler application) {
        this.streams = streams;
        this.recordNames = recordNames;
        this.application = application;
    }

    @Override
    public void begin(Partition partition) {
        PartitionState state = (PartitionState) partition.state();
        LeaderContext.runPartitionStart(state, () -> application.begin(partition));
        if (partition.number() == 0) {
            recordNames.accept(state);
        }
        StreamOwner owner = new StreamOwner(
                partition.state(),
                partition.number(),
                partition::isEnding,
                event -> state.runAsCall(() -> LeaderContext.runOnPartition(state, event)),
                partition::giveUp);
        for (StreamBean stream : streams.get()) {
            running.computeIfAbsent(partition, begun -> new ConcurrentHashMap<>())
                    .put(stream, stream.start(owner));
        }
    }

    @Override
    public void end(Partition partition) {
        Map<StreamBean, StreamRunner> runners = running.remove(partition);
        if (runners != null) {
            runners.forEach(StreamBean::stop);
        }
        application.end(partition);
    }
}
