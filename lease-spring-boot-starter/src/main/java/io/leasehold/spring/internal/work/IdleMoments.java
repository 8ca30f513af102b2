package io.leasehold.spring.internal.work;

import org.jspecify.annotations.Nullable;

/** Counts running work, and runs an action at a moment when there is none. No work begins during the action. Thread-safe. */
final class IdleMoments {
    private int running;
    private @Nullable Runnable waiting;

    synchronized void begin() {
        running++;
    }

    synchronized void end() {
        running--;
        runIfIdle();
    }

    /** Replaces an action that is still waiting. The action must neither block nor throw. */
    synchronized void runAtNext(Runnable action) {
        waiting = action;
        runIfIdle();
    }

    private void runIfIdle() {
        Runnable action = waiting;
        if (running == 0 && action != null) {
            waiting = null;
            action.run();
        }
    }
}
