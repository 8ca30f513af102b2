package io.leasehold.spring.internal;

import java.util.Objects;
import java.util.stream.Stream;

/** Searches the causes of an exception. */
public final class Causes {
    /** Ends the search in a chain that has a cycle. */
    private static final int MAX_DEPTH = 100;

    private Causes() {}

    /**
     * Whether a failure or one of its causes has a type.
     *
     * @param failure the outermost exception
     * @param type the type to look for
     * @return true if it is found
     */
    public static boolean include(Throwable failure, Class<? extends Throwable> type) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_DEPTH)
                .anyMatch(type::isInstance);
    }
}
