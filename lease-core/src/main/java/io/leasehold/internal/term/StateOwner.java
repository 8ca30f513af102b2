package io.leasehold.internal.term;

import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.LeaseClock.Moment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The right to write a state: a {@link Term}, or the ownership of one partition within a term. {@link Term} explains the methods. */
public interface StateOwner {
    LeaseSettings settings();

    String holder();

    long epoch();

    LeaseClock clock();

    boolean isHeld();

    boolean isSurrendering();

    Duration remaining();

    long untilDeadlineNs();

    Moment lastConfirmed();

    CompletableFuture<Void> whenEnded();

    boolean drain(SurrenderReason reason);

    void commitsKeepFailing();

    boolean end(SurrenderReason reason);
}
