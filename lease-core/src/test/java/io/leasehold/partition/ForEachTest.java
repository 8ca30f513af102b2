package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.Sneaky;
import io.leasehold.file.LogCapture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Whatever an action throws, the other partitions are served. */
class ForEachTest {
    private final MemoryCluster cluster = new MemoryCluster();
    private final Partitions partitions = cluster.start();
    private final List<Integer> served = new ArrayList<>();

    @BeforeEach
    void awaitAll() {
        MemoryCluster.awaitHeld(partitions, MemoryCluster.COUNT);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    static List<Throwable> failures() {
        return List.of(new IOException("checked"), new NoClassDefFoundError("an error"));
    }

    /** The first partitions throw one failure each. */
    private Consumer<Partition> failingWith(Throwable... failures) {
        return partition -> {
            if (partition.number() < failures.length) {
                Sneaky.raise(failures[partition.number()]);
            }
            served.add(partition.number());
        };
    }

    @ParameterizedTest
    @MethodSource("failures")
    void theFirstFailureIsThrownAsItIsAfterAllPartitionsWereServed(Throwable failure) {
        Throwable later = new IOException("later");

        assertThatThrownBy(() -> partitions.forEach("work", failingWith(failure, later, failure)))
                .isSameAs(failure)
                .hasSuppressedException(later);
        assertThat(served).containsExactly(3, 4, 5, 6, 7);
    }

    @Test
    void anInterruptBehindAnotherFailureIsNotLost() {
        Throwable first = new IllegalStateException("first");

        Throwable thrown =
                catchThrowable(() -> partitions.forEach("work", failingWith(first, new InterruptedException())));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(thrown).isSameAs(first);
        assertThat(served).containsExactly(2, 3, 4, 5, 6, 7);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void onAnExecutorTheFailureIsLogged(Throwable failure) {
        try (LogCapture log = new LogCapture(Partitions.class)) {
            partitions.forEach("work", Runnable::run, failingWith(failure));

            assertThat(log.warnings()).anyMatch(line -> line.contains("an action of forEach has failed"));
        }
        assertThat(served).containsExactly(1, 2, 3, 4, 5, 6, 7);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void theNextCallBeginsWhereTheExecutorHasFailed(Throwable failure) {
        Executor takesTwo = task -> {
            if (served.size() == 2) {
                Sneaky.raise(failure);
            }
            task.run();
        };
        assertThatThrownBy(() -> partitions.forEach("work", takesTwo, failingWith()))
                .isSameAs(failure);
        served.clear();

        partitions.forEach("work", Runnable::run, failingWith());

        assertThat(served).containsExactly(2, 3, 4, 5, 6, 7, 0, 1);
    }
}
