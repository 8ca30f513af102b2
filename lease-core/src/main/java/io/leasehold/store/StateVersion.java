package io.leasehold.store;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies one write of the state. Later writes compare as greater. Immutable.
 *
 * @param epoch the term that wrote it; 0 for no write
 * @param sequence the number of the write in that term
 */
public record StateVersion(long epoch, long sequence) implements Comparable<StateVersion> {

    /** The version of a state that is missing or unknown. */
    public static final StateVersion NONE = new StateVersion(0, 0);

    private static final Pattern TEXT = Pattern.compile("([1-9][0-9]{0,17})/(0|[1-9][0-9]{0,17})");
    private static final Comparator<StateVersion> ORDER =
            Comparator.comparingLong(StateVersion::epoch).thenComparingLong(StateVersion::sequence);

    /**
     * Parses the result of {@link #toString()}.
     *
     * @param text the text
     * @return the version
     * @throws IllegalArgumentException if the text isn't a version
     */
    public static StateVersion parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("A state's version must have the form epoch/sequence, such as 7/42");
        }
        return new StateVersion(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)));
    }

    @Override
    public int compareTo(StateVersion other) {
        return ORDER.compare(this, other);
    }

    /** Returns the epoch and the sequence, as in {@code 7/42}, or an empty string for {@link #NONE}. */
    @Override
    public String toString() {
        return equals(NONE) ? "" : epoch + "/" + sequence;
    }
}
