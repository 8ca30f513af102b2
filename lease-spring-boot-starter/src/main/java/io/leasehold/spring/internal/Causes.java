package io.leasehold.spring.internal;

import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.core.NestedExceptionUtils;

/** Searches the causes of an exception. */
public final class Causes {
    /** Ends the search in a chain that has a cycle. */
    private static final int MAX_DEPTH = 100;

    private Causes() {}

    /** The class name of the root cause. For logs, because an exception's message may quote an event or a message. */
    public static String rootType(Throwable failure) {
        return NestedExceptionUtils.getMostSpecificCause(failure).getClass().getName();
    }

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
