package io.leasehold.spring.simulation;

import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;

/** Threads that go on only when the simulation releases them. Thread-safe. */
final class Waiters {
    private record Waiter(String name, BooleanSupplier condition, CountDownLatch released) {}

    private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();

    /** The name decides the order of those that can go on at the same time. */
    void await(Object name, BooleanSupplier condition) throws InterruptedException {
        Waiter waiter = new Waiter(name.toString(), condition, new CountDownLatch(1));
        waiters.add(waiter);
        try {
            waiter.released.await();
        } finally {
            waiters.remove(waiter);
        }
    }

    /** Releases the first thread whose condition holds. Returns false if there is none. */
    boolean releaseNext() {
        Optional<Waiter> next = waiters.stream()
                .filter(waiter -> waiter.condition.getAsBoolean())
                .min(Comparator.comparing(Waiter::name));
        next.ifPresent(waiter -> {
            waiters.remove(waiter);
            waiter.released.countDown();
        });
        return next.isPresent();
    }
}
