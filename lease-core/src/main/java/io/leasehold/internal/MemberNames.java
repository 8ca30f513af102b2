package io.leasehold.internal;

import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The names that stores derive from the name of the first member lease, {@code <name>-0}. */
public final class MemberNames {
    /** A higher number belongs to an unrelated lease, such as {@code report-20260101}. */
    private static final int HIGHEST = 10_000;

    private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,4}");

    private MemberNames() {}

    public static boolean isFirst(String name) {
        return name.endsWith("-0");
    }

    /** Returns the common prefix of all members' names, including the hyphen. */
    public static String prefix(String first) {
        return isFirst(first) ? first.substring(0, first.length() - 1) : first + "-";
    }

    /** The name of a partition's state. It is part of the stored data. */
    public static String partition(String first, int number) {
        return prefix(first) + "partition#" + number;
    }

    /** Returns the member's number, or empty if the name isn't that of a member. */
    public static OptionalInt number(String first, String name) {
        String prefix = prefix(first);
        String suffix = name.startsWith(prefix) ? name.substring(prefix.length()) : "";
        return NUMBER.matcher(suffix).matches() && Integer.parseInt(suffix) <= HIGHEST
                ? OptionalInt.of(Integer.parseInt(suffix))
                : OptionalInt.empty();
    }

    /** The highest number among the names of members, or 0. */
    public static int highest(String first, Stream<String> names) {
        return names.flatMapToInt(name -> number(first, name).stream()).max().orElse(0);
    }
}
