package io.leasehold.spring.internal;

import io.leasehold.Lease;
import java.util.function.Consumer;

/** Kept for binary compatibility, because the public {@code LeaderOnlyPostProcessor} implements it. */
public interface WorkNotifier {
    /**
     * Adds a listener for the start of each message and each {@code @LeaderOnly} call.
     *
     * @param listener called with the term, on the thread of the work and before it
     * @deprecated Use {@code Admission.onWork}.
     */
    @Deprecated
    void onWork(Consumer<Lease> listener);
}
