package io.leasehold.partition;

import io.leasehold.state.StateStoreException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the holders of a seat have committed.
 *
 * @param member the instance whose seat it is; null if it is free
 * @param partitions with how many that instance is configured; 0 if others may have another number
 * @param turns the newest turn that the seat has written for each partition it ever had
 * @param givesTo the seats that are about to get partitions from this one
 * @param entries everything, the applications' entries included
 */
record SeatState(
        @Nullable Member member,
        int partitions,
        Map<Integer, Turn> turns,
        Set<Integer> givesTo,
        Map<String, String> entries) {
    static final String MEMBER = "member";
    static final String PARTITIONS = "partitions";
    static final String GIVES_TO = "gives-to";
    private static final String TURN = "turn.";
    private static final String ENTRY = "partition.";

    /**
     * An instance.
     *
     * @param id has no line breaks
     * @param weight how many partitions it wants in relation to others
     * @param note what it tells the others about itself; may be empty
     */
    record Member(String id, int weight, String note) {
        @Override
        public String toString() {
            return weight + " " + id + (note.isEmpty() ? "" : "\n" + note);
        }
    }

    static SeatState of(Map<String, String> entries) {
        try {
            String member = entries.get(MEMBER);
            Map<Integer, Turn> turns = new HashMap<>();
            entries.forEach((key, value) -> {
                if (key.startsWith(TURN)) {
                    turns.put(Integer.valueOf(key.substring(TURN.length())), Turn.parse(value));
                }
            });
            return new SeatState(
                    member == null ? null : member(member),
                    Integer.parseInt(entries.getOrDefault(PARTITIONS, "0")),
                    turns,
                    seats(entries.getOrDefault(GIVES_TO, "")),
                    entries);
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new StateStoreException(
                    "The state of a seat cannot be understood: somebody else has changed it. Restore it from a backup.",
                    e);
        }
    }

    private static Member member(String text) {
        int blank = text.indexOf(' ');
        String[] said = text.substring(blank + 1).split("\n", 2);
        return new Member(said[0], Integer.parseInt(text.substring(0, blank)), said.length == 1 ? "" : said[1]);
    }

    private static Set<Integer> seats(String text) {
        return Arrays.stream(text.split(" "))
                .filter(seat -> !seat.isEmpty())
                .map(Integer::valueOf)
                .collect(Collectors.toSet());
    }

    static String turnKey(int partition) {
        return TURN + partition;
    }

    /** What the keys of a partition's own entries begin with. */
    static String prefix(int partition) {
        return ENTRY + partition + ".";
    }

    /** The own entries of a partition, with their full keys. */
    Map<String, String> entriesOf(int partition) {
        String prefix = prefix(partition);
        return entries.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(prefix))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }
}
