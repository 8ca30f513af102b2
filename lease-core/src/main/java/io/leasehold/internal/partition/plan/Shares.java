package io.leasehold.internal.partition.plan;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How many partitions each instance should have: a share in proportion to its weight, rounded so that few partitions
 * move. Every instance computes the same result.
 */
public final class Shares {
    /**
     * An instance's weight and current number of partitions.
     *
     * @param limit how many it accepts; ignored if the limits of all instances leave partitions over
     */
    public record Load(int weight, int partitions, int limit) {}

    private final SortedMap<String, Load> loads;
    private final Map<String, Integer> targets = new HashMap<>();

    /** @param count how many partitions there are to share */
    public Shares(Map<String, Load> loads, int count) {
        this.loads = new TreeMap<>(loads);
        boolean limitsApply = loads.values().stream().mapToLong(Load::limit).sum() >= count;
        SortedMap<String, Load> open = new TreeMap<>(loads);
        int rest = count;
        for (int before = 0; !open.isEmpty() && open.size() != before; ) {
            before = open.size();
            divide(open, rest);
            for (Map.Entry<String, Load> entry : Map.copyOf(open).entrySet()) {
                int limit = entry.getValue().limit();
                if (limitsApply && target(entry.getKey()) > limit) {
                    targets.put(entry.getKey(), limit);
                    open.remove(entry.getKey());
                    rest -= limit;
                }
            }
        }
    }

    private void divide(SortedMap<String, Load> among, int count) {
        long weights = among.values().stream().mapToLong(Load::weight).sum();
        among.forEach((id, load) -> targets.put(id, (int) ((long) count * load.weight() / weights)));
        int rest = count - among.keySet().stream().mapToInt(this::target).sum();
        // The instances with the most partitions beyond their share keep one more.
        List<String> first = among.keySet().stream()
                .sorted(Comparator.comparingInt(id -> -surplus(id)))
                .toList();
        first.subList(0, rest).forEach(id -> targets.merge(id, 1, Integer::sum));
    }

    public int target(String id) {
        return targets.getOrDefault(id, 0);
    }

    public int surplus(String id) {
        Load load = loads.get(id);
        return (load == null ? 0 : load.partitions()) - target(id);
    }

    /** How many partitions one instance transfers to which others. */
    Map<String, Integer> transfers(String sender) {
        Map<String, Integer> transfers = new TreeMap<>();
        int before = loads.headMap(sender).keySet().stream()
                .mapToInt(id -> Math.max(0, surplus(id)))
                .sum();
        int left = Math.max(0, surplus(sender));
        for (String id : loads.keySet()) {
            int wanted = Math.max(0, -surplus(id));
            int fromOthers = Math.min(before, wanted);
            int number = Math.min(left, wanted - fromOthers);
            before -= fromOthers;
            left -= number;
            if (number > 0) {
                transfers.put(id, number);
            }
        }
        return transfers;
    }
}
