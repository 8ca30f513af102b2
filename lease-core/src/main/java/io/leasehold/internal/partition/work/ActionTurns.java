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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the code of each action run once at a time on one partition. Thread-safe. */
final class ActionTurns {
    private static final Logger LOG = LoggerFactory.getLogger(ActionTurns.class);

    /** The end of a partition gives no signal. */
    private static final long POLL_MS = 50;

    /** Limits the threads that a fixed rate leaves waiting behind a slow action. */
    private static final int MAX_EQUAL_CALLS = 32;

    private record Turn(ActionId action, Thread thread) {}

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
    void run(ActionId action, Runnable body) {
        Turn own = new Turn(action, Thread.currentThread());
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

    private synchronized boolean enqueue(Turn own) {
        long equal =
                queue.stream().filter(turn -> turn.action.equals(own.action)).count();
        if (equal >= MAX_EQUAL_CALLS && !warned) {
            warned = true;
            LOG.warn(
                    "{}: forEach skips a partition, because {} equal actions are running or waiting on it. If the action"
                            + " is periodic, pass a name to forEach. Otherwise limit the concurrent calls",
                    context.name(),
                    equal);
        }
        return equal < (own.action.hasArgument() ? MAX_EQUAL_CALLS : 1) && queue.add(own);
    }

    boolean isBusyWith(ActionId action) {
        return first(action).isPresent();
    }

    private Optional<Turn> first(ActionId action) {
        return queue.stream()
                .filter(turn -> turn.action.code().equals(action.code()))
                .findFirst();
    }

    private boolean isNext(Turn own) {
        return first(own.action).filter(turn -> turn.thread.equals(own.thread)).isPresent();
    }

    private boolean await(Turn own) {
        long begunNs = context.nowNs();
        while (!isNext(own)) {
            if (ending.getAsBoolean()) {
                return false;
            }
            Duration limit = context.transactions() instanceof HeldConnections held && held.threadHoldsConnection()
                    ? HeldConnections.LONGEST_WAIT
                    : context.calls().limit();
            if (own.thread.isInterrupted() || context.nowNs() - begunNs >= limit.toNanos()) {
                throw new IllegalStateException(
                        context.name() + ": an action of forEach has stopped waiting for an earlier"
                                + " one from the same lambda expression. Give each task its own lambda, call forEach outside a"
                                + " transaction, or raise lease.stuck-after");
            }
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
        return true;
    }
}
