package io.leasehold.spring.internal.job;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Completes when a call of a job's method has ended, and says whether a scheduled call has to follow it. */
public final class RunEnd extends CompletableFuture<Void> {

    private final boolean delaysNextTime;

    /** @param run null if the application itself has called the method */
    public RunEnd(@Nullable ScheduledRun run) {
        this.delaysNextTime = run != null && run.delaysNextTime();
    }

    boolean delaysNextTime() {
        return delaysNextTime;
    }
}
