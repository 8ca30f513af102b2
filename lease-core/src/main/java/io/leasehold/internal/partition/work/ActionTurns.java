package io.leasehold.internal.partition.work;

import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.transaction.HeldConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Lets the code of each action run once at a time on one partition. Thread-safe. */
final class ActionTurns {

    /** The end of a partition gives no signal. */
    private static final long POLL_MS = 50;

    /** Equal calls that begin within this time all run. Those of a fixed rate keep coming, and must not pile up. */
    private static final long BURST_NS = TimeUnit.SECONDS.toNanos(1);

    private static final int LONGEST_BURST = 32;

    private record Turn(ActionId action, Thread thread, long calledNs) {}

    private final PartitionContext context;
    private final BooleanSupplier ending;

    /** Of those with the same code, the first one runs, and the others wait. */
    private final List<Turn> queue = new CopyOnWriteArrayList<>();

    private boolean warned;

    ActionTurns(PartitionContext context, BooleanSupplier ending) {
        this.context = context;
        this.ending = ending;
    }

    /** Skips the body if it repeats an action that another thread is running, or if the work has to stop. */
    void run(ActionId action, long calledNs, Runnable body) {
        Turn own = new Turn(action, Thread.currentThread(), calledNs);
        if (isNext(own)) {
            // Nested in an action with the same code.
            body.run();
        } else if (enqueue(own)) {
            try {
                if (await(own)) {
                    body.run();
                }
            } finally {
                queue.remove(own);
                first(action).ifPresent(next -> LockSupport.unpark(next.thread));
            }
        }
    }

    /** A call with an argument is skipped only if an equal one is waiting, which does the same work later. */
    private synchronized boolean enqueue(Turn own) {
        List<Turn> equal =
                queue.stream().filter(turn -> turn.action.equals(own.action)).toList();
        if (!own.action.hasArgument() || equal.size() < 2) {
            return (equal.isEmpty() || own.action.hasArgument()) && queue.add(own);
        }
        if (equal.size() < LONGEST_BURST && own.calledNs - equal.get(0).calledNs < BURST_NS) {
            return queue.add(own);
        }
        warnOfSkip();
        return false;
    }

    private synchronized void warnOfSkip() {
        if (!warned) {
            warned = true;
            PartitionContext.LOG.warn(
                    "{}: forEach skips a partition, because an equal action is running or waiting there. If that is"
                            + " intended, pass a name to forEach",
                    context.name());
        }
    }

    boolean isBusyWith(ActionId action) {
        return first(action).isPresent();
    }

    /** Whether the action's code is running or waiting with other values. */
    boolean hasVariantOf(ActionId action) {
        return queue.stream().anyMatch(turn -> turn.action.code().equals(action.code()) && !turn.action.equals(action));
    }

    private Optional<Turn> first(ActionId action) {
        return queue.stream()
                .filter(turn -> turn.action.code().equals(action.code()))
                .findFirst();
    }

    private boolean isNext(Turn own) {
        return first(own.action).filter(turn -> turn.thread.equals(own.thread)).isPresent();
    }

    private long equalTurnsBefore(Turn own) {
        return queue.stream()
                .takeWhile(turn -> !turn.equals(own))
                .filter(turn -> turn.action.equals(own.action))
                .count();
    }

    /** Returns false if the call has to skip the partition. */
    private boolean await(Turn own) {
        long begunNs = context.nowNs();
        boolean repeats = equalTurnsBefore(own) > 0;
        Optional<Turn> running = first(own.action);
        long runningSinceNs = begunNs;
        while (!isNext(own)) {
            if (ending.getAsBoolean()) {
                return false;
            }
            Duration limit = context.transactions() instanceof HeldConnections held && held.threadHoldsConnection()
                    ? HeldConnections.LONGEST_WAIT
                    : context.calls().limit();
            boolean givesUp = own.thread.isInterrupted() || context.nowNs() - begunNs >= limit.toNanos();
            if (givesUp && !repeats) {
                throw new IllegalStateException(
                        context.name() + ": an action of forEach has stopped waiting for an earlier"
                                + " one from the same lambda expression. Pass a name to forEach, call it outside a"
                                + " transaction, or raise lease.stuck-after");
            }
            if (!running.equals(first(own.action))) {
                running = first(own.action);
                runningSinceNs = context.nowNs();
            }
            // Behind a slow action, one waiting call is enough. More would take the threads of the other partitions.
            if (givesUp || (equalTurnsBefore(own) > 1 && context.nowNs() - runningSinceNs >= BURST_NS)) {
                warnOfSkip();
                return false;
            }
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
        return true;
    }
}
