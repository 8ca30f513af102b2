package io.leasehold.spring.internal.work;

import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The problems of one kind. Its size is bounded, because thousands of partitions can fail at once.
 *
 * @param kind see {@link #text(Kind)}
 * @param count how many partitions have such a problem
 * @param partitions the first of them
 * @param descriptions the first descriptions that differ
 */
public record ProblemGroup(String kind, int count, List<Integer> partitions, List<String> descriptions) {
    private static final int MOST_PARTITIONS = 50;
    private static final int MOST_DESCRIPTIONS = 3;
    private static final int LONGEST_DESCRIPTION = 500;

    /** One group for each kind that occurs. */
    public static List<ProblemGroup> of(List<PartitionProblem> problems) {
        return problems.stream()
                .collect(Collectors.groupingBy(PartitionProblem::kind, TreeMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .map(group -> of(group.getKey(), group.getValue()))
                .toList();
    }

    private static ProblemGroup of(Kind kind, List<PartitionProblem> problems) {
        return new ProblemGroup(
                text(kind),
                problems.size(),
                problems.stream()
                        .map(PartitionProblem::partition)
                        .limit(MOST_PARTITIONS)
                        .toList(),
                problems.stream()
                        .map(problem -> shortened(problem.description()))
                        .distinct()
                        .limit(MOST_DESCRIPTIONS)
                        .toList());
    }

    /** The name of a kind in health details, meters and JSON, such as {@code begin_fails}. */
    public static String text(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= LONGEST_DESCRIPTION
                ? text
                : text.substring(0, text.offsetByCodePoints(0, LONGEST_DESCRIPTION)) + "...";
    }
}
