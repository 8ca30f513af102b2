package io.leasehold.spring.metrics;

import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.work.ProblemGroup;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a gauge for each current problem of a partitioned lease, up to a limit. A registry can't discover gauges on
 * demand, so this class refreshes them periodically until it is closed. Thread-safe.
 */
final class ProblemGauges implements AutoCloseable {
    private static final int MAX_GAUGES = 20;
    private static final Logger LOG = LoggerFactory.getLogger(ProblemGauges.class);

    /** @param rank the problem's index among the problems of the same kind */
    private record Ranked(PartitionProblem problem, int rank) {}

    private final Partitions partitions;
    private final MultiGauge gauges;
    private final Executor later;
    private boolean closed;

    /** @param later runs each task after a delay */
    ProblemGauges(Partitions partitions, MeterRegistry registry, Executor later) {
        this.partitions = partitions;
        this.later = later;
        this.gauges = MultiGauge.builder("lease.partitions.problem")
                .description("1 for a partition whose work is blocked on this instance")
                .tag("name", partitions.name())
                .register(registry);
    }

    /** Refreshes the gauges, and schedules the next refresh. */
    synchronized void refresh() {
        if (closed) {
            return;
        }
        try {
            gauges.register(rows(partitions.problems()));
        } catch (RuntimeException e) {
            LOG.debug("{}: the gauges of the problems can't be refreshed; retrying", partitions.name(), e);
        }
        later.execute(this::refresh);
    }

    /** Selects problems round-robin by kind, so that a frequent kind doesn't hide the others. */
    private static List<MultiGauge.Row<?>> rows(List<PartitionProblem> problems) {
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        List<Ranked> ranked = new ArrayList<>();
        for (PartitionProblem problem : problems) {
            ranked.add(new Ranked(problem, counts.merge(problem.kind(), 1, Integer::sum) - 1));
        }
        return ranked.stream()
                .sorted(Comparator.comparingInt(Ranked::rank))
                .limit(MAX_GAUGES)
                .<MultiGauge.Row<?>>map(each -> MultiGauge.Row.of(tags(each.problem()), 1))
                .toList();
    }

    private static Tags tags(PartitionProblem problem) {
        return Tags.of("partition", Integer.toString(problem.partition()), "kind", ProblemGroup.text(problem.kind()));
    }

    @Override
    public synchronized void close() {
        closed = true;
        gauges.register(List.of());
    }
}
