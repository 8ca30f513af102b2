package io.leasehold.spring.transaction;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.state.Transactions;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.function.SingletonSupplier;

/** Delays the hand-over of a lease for a checkpoint whose transaction outlasts the call that has made it. Thread-safe. */
final class HandOvers {
    /** Lazy, because the leases depend on the transactions. */
    private final Supplier<List<LeaderLifecycle>> leases;

    HandOvers(ObjectProvider<LeaderLifecycle> leases) {
        this.leases = SingletonSupplier.of(() -> leases.stream().toList());
    }

    /** Returns the end of the delay. It has the time limit of a queued call, after which the transaction rolls back. */
    Runnable delay(Transactions.TermState state) {
        return leases.get().stream()
                .filter(lease -> lease.lease()
                        .current()
                        .filter(term -> term.keepsState() && state.equals(term.state()))
                        .isPresent())
                .map(lease ->
                        ManagedLease.ACCESSOR.get(lease).group().admission().queueCall())
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(() -> {});
    }
}
