package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.work.TermPreparation;
import org.jspecify.annotations.NullMarked;

/** Creates container groups without a {@link ManagedLease}. */
@NullMarked
final class Groups {
    private Groups() {}

    static ContainerGroup create(LeaderLease lease, int startAttempts, LeaseRuntime runtime) {
        return new ContainerGroup(lease, startAttempts, new TermPreparation(runtime), runtime);
    }
}
