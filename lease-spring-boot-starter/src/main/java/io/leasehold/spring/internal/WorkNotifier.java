package io.leasehold.spring.internal;

import io.leasehold.Lease;
import java.util.function.Consumer;

/** Reports the start of each message and each {@code @LeaderOnly} call, so that an open transaction can be fenced. */
public interface WorkNotifier {
    /** Adds a listener. It is called with the term, on the thread of the work and before it. */
    void onWork(Consumer<Lease> listener);
}
