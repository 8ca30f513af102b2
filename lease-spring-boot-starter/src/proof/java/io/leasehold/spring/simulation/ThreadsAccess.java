package io.leasehold.spring.simulation;

import io.leasehold.TestClock;
import org.jspecify.annotations.NullMarked;

/** Lets tests in other packages move time as the simulation does. It watches threads whose names begin with {@code sim-}. */
@NullMarked
public final class ThreadsAccess implements AutoCloseable {
    private final Threads threads = new Threads();

    public void awaitRest() {
        threads.awaitRest(() -> true);
    }

    /** Lets the threads of one instance do all that is due on its clock. */
    public void catchUp(ThreadGroup group, TestClock clock) {
        if (Threads.wake(group, thread -> !thread.getName().startsWith("test-timer") || clock.isTimerDue())) {
            awaitRest();
        }
        if (clock.ringAlarms()) {
            awaitRest();
        }
    }

    @Override
    public void close() {
        threads.close();
    }
}
