package io.leasehold.spring.internal.job;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Completes when a call of a job's method has ended, and says whether an operator has requested that call. */
public final class RunEnd extends CompletableFuture<Void> {

    private final boolean requested;

    /** @param run null if the application itself has called the method */
    public RunEnd(@Nullable ScheduledRun run) {
        this.requested = run != null && run.requested() != null;
    }

    boolean isRequested() {
        return requested;
    }
}
