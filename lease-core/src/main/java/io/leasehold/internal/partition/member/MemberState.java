package io.leasehold.internal.partition.member;

import io.leasehold.state.StateStoreException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The parsed state of a member lease.
 *
 * @param member the instance that holds it, or held it last; null if it is free
 * @param count how many partitions that instance is configured with; 0 if unknown, or if others may differ
 * @param independent whether that instance has declared that its checkpoints fit any number of partitions
 * @param offer null if the instance is of a release without records
 * @param assignments the newest one that this member lease has written for each partition
 * @param receivers the member leases that are about to get partitions from this one
 * @param entries everything, including checkpoints
 */
public record MemberState(
        @Nullable Member member,
        int count,
        boolean independent,
        @Nullable Offer offer,
        Map<Integer, Assignment> assignments,
        Set<Integer> receivers,
        Map<String, String> entries) {
    public static final String MEMBER = "member";
    public static final String COUNT = "partitions";
    public static final String INDEPENDENT = "independent";
    public static final String OFFER = "offer";
    public static final String RECEIVERS = "gives-to";
    private static final String ASSIGNMENT = "turn.";
    private static final String CHECKPOINT = "partition.";

    static final MemberState EMPTY = parse(Map.of());

    /**
     * An instance.
     *
     * @param id has no line breaks
     * @param note a text for the other instances; may be empty
     */
    public record Member(String id, int weight, String note) {
        static Member parse(String text) {
            int blank = text.indexOf(' ');
            String[] lines = text.substring(blank + 1).split("\n", 2);
            return new Member(lines[0], Integer.parseInt(text.substring(0, blank)), lines.length == 1 ? "" : lines[1]);
        }

        @Override
        public String toString() {
            return weight + " " + id + (note.isEmpty() ? "" : "\n" + note);
        }
    }

    /**
     * Which partitions an instance accepts. The entry can outlast its author's term, so it names both.
     *
     * @param main whether transfers to the instance go to this member lease
     * @param records whether the instance supports partition records
     * @param limit how many partitions it accepts in all
     * @param refused the partitions that it can't begin
     */
    public record Offer(String id, long epoch, boolean main, boolean records, int limit, Set<Integer> refused) {
        static Offer parse(String text) {
            String[] lines = text.split("\n", -1);
            String[] words = lines[1].split(" ", -1);
            return new Offer(
                    lines[0],
                    Long.parseLong(words[0]),
                    words[1].equals("main"),
                    words[2].equals("records"),
                    Integer.parseInt(words[3]),
                    numbers(lines[2]));
        }

        @Override
        public String toString() {
            return id + "\n" + epoch + (main ? " main" : " extra") + (records ? " records " : " shared ") + limit + "\n"
                    + text(refused);
        }
    }

    public static MemberState parse(Map<String, String> entries) {
        try {
            Member member = entries.containsKey(MEMBER) ? Member.parse(entries.get(MEMBER)) : null;
            Offer offer = entries.containsKey(OFFER) ? Offer.parse(entries.get(OFFER)) : null;
            boolean offerIsStale =
                    offer != null && (member == null || !offer.id().equals(member.id()));
            Map<Integer, Assignment> assignments = new HashMap<>();
            entries.forEach((key, value) -> {
                if (key.startsWith(ASSIGNMENT)) {
                    assignments.put(natural(key.substring(ASSIGNMENT.length())), Assignment.parse(value));
                }
            });
            // The first release with partitions doesn't write the count either.
            int count = offerIsStale ? 0 : Integer.parseInt(entries.getOrDefault(COUNT, "0"));
            return new MemberState(
                    member,
                    count,
                    // An earlier release changes the count, and leaves the declaration as it is.
                    String.valueOf(count).equals(entries.get(INDEPENDENT)),
                    offerIsStale ? null : offer,
                    assignments,
                    numbers(entries.getOrDefault(RECEIVERS, "")),
                    entries);
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new StateStoreException(
                    "The state of a member lease can't be parsed. If a newer release has written it, upgrade this"
                            + " instance. Otherwise restore the state from a backup.",
                    e);
        }
    }

    static int natural(String text) {
        int number = Integer.parseInt(text);
        if (number < 0) {
            throw new NumberFormatException("A negative number");
        }
        return number;
    }

    private static Set<Integer> numbers(String text) {
        return Arrays.stream(text.split(" "))
                .filter(word -> !word.isEmpty())
                .map(Integer::valueOf)
                .collect(Collectors.toSet());
    }

    public static String text(Set<Integer> numbers) {
        return numbers.stream().sorted().map(String::valueOf).collect(Collectors.joining(" "));
    }

    public static String assignmentKey(int partition) {
        return ASSIGNMENT + partition;
    }

    /** The key prefix of a partition's checkpoints, here and in its record. */
    public static String prefix(int partition) {
        return CHECKPOINT + partition + ".";
    }

    /** This state with only some partitions' assignments and checkpoints, and no other entries. */
    MemberState only(IntPredicate partitions) {
        Map<Integer, Assignment> kept = new HashMap<>();
        Map<String, String> keptEntries = new HashMap<>();
        Map<String, Map<String, String>> checkpoints = checkpoints();
        assignments.forEach((partition, assignment) -> {
            if (partitions.test(partition)) {
                kept.put(partition, assignment);
                keptEntries.putAll(checkpoints.getOrDefault(prefix(partition), Map.of()));
            }
        });
        return new MemberState(member, count, independent, offer, kept, receivers, keptEntries);
    }

    /** The checkpoints with their full keys, by {@link #prefix}. */
    Map<String, Map<String, String>> checkpoints() {
        Map<String, Map<String, String>> byPrefix = new HashMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(CHECKPOINT)) {
                String prefix = key.substring(0, key.indexOf('.', CHECKPOINT.length()) + 1);
                byPrefix.computeIfAbsent(prefix, unused -> new HashMap<>()).put(key, value);
            }
        });
        return byPrefix;
    }
}
