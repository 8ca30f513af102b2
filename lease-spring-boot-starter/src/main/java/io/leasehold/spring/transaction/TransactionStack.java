package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.ThreadTransaction;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transactions of this thread. It decides which one a checkpoint belongs to, so that the checkpoint is never ahead of its
 * rows.
 *
 * <p>Spring shows only the innermost transaction. But a statement takes part in any transaction whose connection is bound to the
 * thread: in one of another manager around it, or in one that has ended and still runs its callbacks.
 */
final class TransactionStack {

    private static final ThreadLocal<@Nullable Frame> INNERMOST = new ThreadLocal<>();

    /** @param resources the connections and sessions that the transaction's manager has bound to the thread; JTA binds none */
    private record Frame(
            CurrentTransaction transaction,
            Map<Object, Object> resources,
            boolean writesRows,
            @Nullable Frame outer) {

        boolean isBound() {
            return !resources.isEmpty()
                    && TransactionSynchronizationManager.getResourceMap()
                            .entrySet()
                            .containsAll(resources.entrySet());
        }
    }

    private TransactionStack() {}

    /** Called as soon as a transaction has begun, by each application context that shares its manager. */
    static void begin(DefaultTransactionStatus status) {
        Object transaction = status.getTransaction();
        if (of(status) != null) {
            return;
        }
        Map<Object, Object> resources = new HashMap<>(TransactionSynchronizationManager.getResourceMap());
        resources.values().removeIf(resource -> !(resource instanceof ResourceHolder));
        frames().forEach(outer -> resources.entrySet().removeAll(outer.resources.entrySet()));
        boolean writesRows = !status.isReadOnly() && !ThreadTransaction.isOfBroker(transaction);
        CurrentTransaction enclosing = enclosing(transaction instanceof JtaTransactionObject);
        push(new CurrentTransaction(transaction, enclosing, EarlyRollback.of(status)), resources, writesRows);
    }

    private static void push(CurrentTransaction begun, Map<Object, Object> resources, boolean writesRows) {
        INNERMOST.set(new Frame(begun, resources, writesRows, INNERMOST.get()));
        TransactionSynchronizationManager.registerSynchronization(begun);
    }

    /** Null unless the status has begun the innermost transaction. */
    @SuppressWarnings("ReferenceEquality")
    static @Nullable CurrentTransaction of(DefaultTransactionStatus status) {
        Frame innermost = INNERMOST.get();
        return innermost != null
                        && status.isNewSynchronization()
                        && status.hasTransaction()
                        && innermost.transaction.transaction() == status.getTransaction()
                ? innermost.transaction
                : null;
    }

    /** Called after the transaction's last callback. Leaves nothing behind on an idle thread. */
    static void remove(CurrentTransaction ended) {
        Frame innermost = INNERMOST.get();
        if (innermost != null && innermost.transaction == ended) {
            if (innermost.outer == null) {
                INNERMOST.remove();
            } else {
                INNERMOST.set(innermost.outer);
            }
        }
    }

    /** Removes the inner transactions. Spring doesn't report the end of one whose listener has thrown. */
    static void resume(CurrentTransaction resumed) {
        frames().filter(frame -> frame.transaction == resumed).findFirst().ifPresent(INNERMOST::set);
    }

    /** The transaction of the current scope; null if there is none, or it has ended. */
    static @Nullable CurrentTransaction current() {
        if (!ThreadTransaction.isActive()) {
            return null;
        }
        Frame innermost = INNERMOST.get();
        if (innermost != null && !innermost.transaction.isSuspended()) {
            if (!innermost.transaction.hasEnded()) {
                return innermost.transaction;
            }
            if (innermost.isBound() || innermost.transaction.isRegistered()) {
                return null;
            }
        }
        CurrentTransaction unnoticed = new CurrentTransaction(null, enclosing(true), null);
        push(unnoticed, Map.of(), false);
        return unnoticed;
    }

    /**
     * The transaction that a checkpoint has to wait for; null if it can be written at once.
     *
     * @throws IllegalStateException if the checkpoint's rows may be in a transaction that has ended
     */
    static @Nullable CurrentTransaction forCheckpoint(Fencing fencing) {
        Frame innermost = INNERMOST.get();
        if (innermost == null) {
            return current();
        }
        for (Frame frame : frames().toList()) {
            if (frame.transaction.hasEnded() && frame.isBound()) {
                if (frame.transaction == innermost.transaction) {
                    EndedTransaction.requireNotJoined(frame.transaction, fencing);
                }
                EndedTransaction.commitLateRows(frame.transaction, fencing);
            }
        }
        CurrentTransaction current = current();
        return current == null ? enclosing(isInScopeWithoutTransaction()) : current;
    }

    /** The transaction whose checkpoints this thread sees; null if there is none. */
    static @Nullable CurrentTransaction forReading() {
        Frame innermost = INNERMOST.get();
        if (innermost == null) {
            return null;
        }
        CurrentTransaction current = innermost.transaction;
        return current.isSuspended() || current.hasEnded() ? enclosing(isInScopeWithoutTransaction()) : current;
    }

    /** The transactions that this thread's statements take part in, even if they have ended. */
    static Stream<CurrentTransaction> inUse() {
        return frames().filter(frame -> frame.transaction.isJta() ? !frame.transaction.isSuspended() : frame.isBound())
                .filter(frame -> frame.resources.values().stream().noneMatch(ThreadTransaction::isOfBroker))
                .map(Frame::transaction);
    }

    private static boolean isInScopeWithoutTransaction() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && !TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** The innermost transaction that still receives this thread's rows. */
    private static @Nullable CurrentTransaction enclosing(boolean suspendsJta) {
        boolean isJtaSuspended = suspendsJta;
        for (Frame frame = INNERMOST.get(); frame != null; frame = frame.outer) {
            CurrentTransaction outer = frame.transaction;
            if (frame.writesRows && !outer.hasEnded() && (outer.isJta() ? !isJtaSuspended : frame.isBound())) {
                return outer;
            }
            isJtaSuspended |= outer.isJta();
        }
        return null;
    }

    private static Stream<Frame> frames() {
        return Stream.iterate(INNERMOST.get(), Objects::nonNull, Frame::outer);
    }
}
