package io.leasehold.spring.internal.stream;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.spring.LeaderStream;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Events that commit together if they can, and otherwise one by one. An event that fails alone is set aside after its rollback.
 *
 * @param reading has admitted this batch, and handles no other event meanwhile
 */
record EventBatch<E>(
        StreamReading reading,
        String description,
        Function<E, String> position,
        Consumer<E> work,
        BiConsumer<E, Exception> setAside) {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    /** @param events at least one */
    void handle(List<E> events) {
        E last = events.getLast();
        String next = Objects.requireNonNull(position.apply(last), "The event has no position");
        Exception failure = attempt(next, () -> events.forEach(work));
        if (failure == null) {
            return;
        }
        if (events.size() == 1) {
            reading.commit(next, () -> setAside.accept(last, failure));
            LOG.warn(
                    "{}: the application has set aside an event that failed with {}",
                    description,
                    Causes.rootType(failure));
        } else {
            events.forEach(event -> handle(List.of(event)));
        }
    }

    /** Returns the failure of work that has rolled back. Throws if the events aren't the cause, or have committed all the same. */
    private @Nullable Exception attempt(String next, Runnable all) {
        Optional<String> before = reading.position();
        AtomicBoolean begun = new AtomicBoolean();
        try {
            reading.commit(next, () -> {
                begun.set(true);
                all.run();
            });
            return null;
        } catch (Exception failure) {
            if (!begun.get()
                    || reading.isEnding()
                    || isOfLease(failure)
                    || !reading.position().equals(before)) {
                throw failure;
            }
            return failure;
        }
    }

    /** The state or another lease has failed, while this term goes on. */
    static boolean isOfLease(Throwable failure) {
        return Stream.of(NotHolderException.class, StateFenceException.class, StateStoreException.class)
                .anyMatch(type -> Causes.include(failure, type));
    }
}
