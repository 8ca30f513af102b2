package io.leasehold.internal.election;

import io.leasehold.Lease;
import io.leasehold.internal.term.Term;
import io.leasehold.state.LeaderState;
import org.jspecify.annotations.Nullable;

/** Creates the application's read-only view of a term. The constructor of {@link Lease} isn't public. */
public interface LeaseFactory {
    Lease create(Term term, @Nullable LeaderState state);
}
