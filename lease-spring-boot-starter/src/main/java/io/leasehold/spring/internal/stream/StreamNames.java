package io.leasehold.spring.internal.stream;

import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.LeaderStream;
import io.leasehold.store.LeaseConfigurationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the names of a lease's streams in its state, so that a later start can recognize a renamed bean. The positions alone
 * can't show that: a stream may never have one, and that of a removed stream stays. A partitioned lease keeps the record in its
 * partition 0.
 *
 * @param own the streams of the lease
 * @param all the streams of all leases
 */
public record StreamNames(String lease, Set<String> own, Set<String> all) {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);
    private static final String PREFIX = ReservedEntries.PREFIX + "stream/";
    private static final String PRESENT = "present";

    /** The name stays, so that a rollback doesn't look like a new stream. */
    private static final String REMOVED = "removed";

    /** Writes only a change. The work doesn't depend on the record, so it goes on after a failure. */
    void recordIn(TransactionalState state) {
        try {
            Map<String, String> stored = state.acknowledged();
            Map<String, String> changes = new HashMap<>();
            presentIn(stored).forEach(name -> changes.put(PREFIX + name, REMOVED));
            own.forEach(name -> changes.put(PREFIX + name, PRESENT));
            changes.entrySet().removeIf(change -> change.getValue().equals(stored.get(change.getKey())));
            if (!changes.isEmpty()) {
                state.commitAlone(changes, Set.of());
            }
        } catch (RuntimeException e) {
            LOG.warn("Lease {}: can't record the names of the streams. The next term tries again", lease, e);
        }
    }

    /**
     * Throws if a stream with a position has gone since the last term, and an unknown one has appeared.
     *
     * @param partitions 1 for a lease without partitions
     * @param entries reads the stored entries of a partition
     */
    public void requireNoRename(int partitions, IntFunction<Map<String, String>> entries) {
        Map<String, String> first = entries.apply(0);
        List<String> gone = presentIn(first).filter(name -> !all.contains(name)).toList();
        List<String> unknown = own.stream()
                .filter(name -> !first.containsKey(PREFIX + name))
                .sorted()
                .toList();
        if (gone.isEmpty() || unknown.isEmpty()) {
            return;
        }
        List<Map<String, String>> states =
                IntStream.range(0, partitions).mapToObj(entries).toList();
        List<String> left =
                gone.stream().filter(name -> hasPosition(name, states)).toList();
        List<String> appeared =
                unknown.stream().filter(name -> !hasPosition(name, states)).toList();
        if (!left.isEmpty() && !appeared.isEmpty()) {
            throw new LeaseConfigurationException(
                    "The lease '" + lease + "' has the position of the stream " + left
                            + ", whose bean is gone, and none" + " for the new stream " + appeared
                            + ". A renamed stream would repeat or skip events.",
                    "To keep the position, give the bean its old name, as in @Component(\"" + left.get(0) + "\") or"
                            + " @Bean(\"" + left.get(0)
                            + "\"). If the new stream should begin without a position, first"
                            + " deploy a version with neither stream, and let it lead. See"
                            + " lease-spring-boot-starter/docs/streams.md#renaming-or-replacing-a-stream.");
        }
    }

    private static boolean hasPosition(String name, List<Map<String, String>> states) {
        return states.stream().anyMatch(state -> state.containsKey(StreamBean.KEY_PREFIX + name));
    }

    private static Stream<String> presentIn(Map<String, String> entries) {
        return entries.entrySet().stream()
                .filter(entry ->
                        entry.getKey().startsWith(PREFIX) && entry.getValue().equals(PRESENT))
                .map(entry -> entry.getKey().substring(PREFIX.length()))
                .sorted();
    }
}
