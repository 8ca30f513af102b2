package io.leasehold.internal.partition.work;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.MemberStore;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.partition.work.OwnedPartition.Stage;
import io.leasehold.internal.state.CheckpointEdit;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.partition.Partition;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the work on the partitions of this instance. Each call of the handler runs on a worker of its own, so a call
 * that hangs blocks only its partition. Thread-safe.
 */
public final class PartitionRunner {
    /**
     * The application's handler.
     *
     * @param view creates the handler's argument, whose constructor isn't public
     */
    public record Callbacks(
            Function<OwnedPartition, Partition> view, Consumer<Partition> begin, Consumer<Partition> end) {}

    /** More would queue up in the store, ahead of the renewals. */
    private static final int OPENS_AT_ONCE = 8;

    /** A term whose work needs longer to stop transfers the partitions that have stopped. */
    private static final long SLOW_END_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final PartitionContext context;
    private final MemberStore store;
    private final StartFailures failures;
    private final LostAssignments lostAssignments;
    private final Replacements replacements;
    private final Callbacks callbacks;
    private final Executor opener;

    /** Only the polling thread adds and removes partitions. */
    private final Map<Integer, OwnedPartition> owned = new ConcurrentSkipListMap<>();

    private final Set<MemberTerm> slowEnds = ConcurrentHashMap.newKeySet();

    public PartitionRunner(
            PartitionContext context,
            MemberStore store,
            StartFailures failures,
            LostAssignments lostAssignments,
            Replacements replacements,
            Callbacks callbacks) {
        this.context = context;
        this.store = store;
        this.failures = failures;
        this.lostAssignments = lostAssignments;
        this.replacements = replacements;
        this.callbacks = callbacks;
        this.opener = new LimitedExecutor(context.workers(), OPENS_AT_ONCE);
    }

    /** In the order of their numbers. */
    public Collection<OwnedPartition> all() {
        return owned.values();
    }

    public @Nullable OwnedPartition get(int number) {
        return owned.get(number);
    }

    public void add(OwnedPartition partition) {
        owned.put(partition.number(), partition);
    }

    public void remove(OwnedPartition partition) {
        owned.remove(partition.number(), partition);
    }

    /** Forgets stopped partitions whose term is over, and those that are due to be taken again. */
    public void removeStopped() {
        all().removeIf(partition ->
                partition.is(Stage.STOPPED) && (!partition.term().isHeld() || isDue(partition)));
    }

    private boolean isDue(OwnedPartition partition) {
        return partition.stays()
                && !partition.term().isSurrendering()
                && (failures.mayRetry(partition.number())
                        || replacements.partitions().contains(partition.number()));
    }

    /** Starts the call that the partition needs next, if there is one. */
    public void reconcile(OwnedPartition partition) {
        if (partition.isEnding()) {
            stop(partition);
        } else if (partition.advance(Stage.NEW, Stage.QUEUED)) {
            Executor executor = partition.layout() == Layout.SHARED ? context.workers() : opener;
            execute(executor, () -> open(partition), partition, Stage.QUEUED, Stage.NEW);
        }
    }

    private void open(OwnedPartition partition) {
        if (partition.isEnding() || !partition.advance(Stage.QUEUED, Stage.OPENING)) {
            return;
        }
        Replacements.Request replacement = replacements.take(partition.number());
        try {
            openState(partition, replacement == null ? null : replacement.entries());
            if (replacement != null) {
                complete(replacement, partition.state());
            }
            context.workers().execute(() -> partition.runAsCall(() -> begin(partition)));
        } catch (Throwable e) {
            if (replacement != null) {
                replacement.done().completeExceptionally(e);
            }
            startFailed(partition, e);
        }
    }

    private static void complete(Replacements.Request request, PartitionState state) {
        CheckpointEdit edit = request.edit();
        try {
            request.done().complete(edit == null ? Map.of() : state.set(edit));
        } catch (ConcurrentModificationException e) {
            // Nothing was written, so the work can begin.
            request.done().completeExceptionally(e);
        }
    }

    private void openState(OwnedPartition partition, @Nullable Map<String, String> replacement) {
        if (partition.layout() != Layout.SHARED) {
            PartitionRecord record = PartitionRecord.open(
                    context.name(),
                    store.record(partition.number()),
                    partition,
                    replacement,
                    reason -> surrendered(partition, reason));
            partition.opened(record, callbacks.view);
        } else {
            partition.opened(null, callbacks.view);
            if (replacement != null) {
                PartitionState.replace(partition.state(), replacement);
            }
        }
    }

    /** The record was opened by another instance, was changed by hand, or can't be written. */
    private void surrendered(OwnedPartition partition, SurrenderReason reason) {
        boolean shouldLog = !partition.isEnding();
        if (reason == SurrenderReason.FENCED) {
            partition.revoke();
        }
        partition.stop();
        if (shouldLog) {
            LOG.warn("{}: the work stops ({}), and begins again from the stored checkpoints", partition, reason);
        }
        if (shouldLog && reason == SurrenderReason.STATE_UNAVAILABLE) {
            failures.refuse(partition.number(), Kind.COMMITS_FAIL, "The checkpoints can't be written here", "");
        }
        context.requestPoll().run();
    }

    private void begin(OwnedPartition partition) {
        if (partition.isEnding() || !partition.advance(Stage.OPENING, Stage.BEGINNING)) {
            return;
        }
        try {
            partition.state().fenceAll(() -> callbacks.begin.accept(partition.partition()));
            failures.succeeded(partition.number());
        } catch (Throwable e) {
            // Handlers in other languages throw checked exceptions.
            startFailed(partition, e);
        } finally {
            partition.advance(Stage.BEGINNING, Stage.RUNNING);
        }
        reconcile(partition);
    }

    private void startFailed(OwnedPartition partition, Throwable cause) {
        try {
            if (partition.isEnding()) {
                LOG.debug("{}: the work was stopped during its start", partition, cause);
            } else if (cause instanceof PartitionRecord.AheadException ahead) {
                lostAssignments.recordIsAhead(partition, ahead.epoch);
            } else {
                failures.failed(partition, cause);
            }
        } finally {
            partition.stop();
        }
    }

    private void stop(OwnedPartition partition) {
        if (partition.advance(Stage.NEW, Stage.ENDING)
                || partition.advance(Stage.QUEUED, Stage.ENDING)
                || partition.advance(Stage.OPENING, Stage.ENDING)) {
            // The handler hasn't been called, and never will be.
            partition.seal();
            partition.advance(Stage.ENDING, Stage.STOPPED);
        } else if ((partition.endFailure() == null || partition.inStageNs() >= Math.min(context.pollNs(), SLOW_END_NS))
                && partition.advance(Stage.RUNNING, Stage.ENDING)) {
            execute(context.workers(), () -> end(partition), partition, Stage.ENDING, Stage.RUNNING);
        }
    }

    /** If the handler throws, the partition returns to RUNNING, so that {@link #stop} tries again. */
    private void end(OwnedPartition partition) {
        try {
            callbacks.end.accept(partition.partition());
            String reason = partition.givenUpBecause();
            if (reason != null) {
                failures.refuse(partition.number(), Kind.WORK_FAILS, "The work keeps failing here", " " + reason);
            }
            partition.seal();
            partition.advance(Stage.ENDING, Stage.STOPPED);
            context.requestPoll().run();
        } catch (Throwable e) {
            if (partition.endFailure() == null) {
                LOG.warn("{}: the work can't be stopped; retrying", partition, e);
            }
            partition.endFailed(Failures.describeWithoutSecrets(e));
        } finally {
            partition.advance(Stage.ENDING, Stage.RUNNING);
        }
    }

    /** If no thread is available, the partition returns to its earlier stage, and the next poll tries again. */
    private static void execute(Executor executor, Runnable call, OwnedPartition partition, Stage stage, Stage before) {
        try {
            executor.execute(() -> partition.runAsCall(call));
        } catch (RuntimeException | Error e) {
            partition.advance(stage, before);
            throw e;
        }
    }

    /** Returns when the work of a term has stopped. Throws if the term is over and the work may go on. */
    public void endAll(MemberTerm term) {
        long begunNs = context.nowNs();
        List<OwnedPartition> left = all().stream()
                .filter(partition -> partition.term().equals(term))
                .toList();
        try {
            for (long pauseNs = PAUSE_NS; ; pauseNs = Math.min(2 * pauseNs, SLOW_END_NS / 10)) {
                left.forEach(OwnedPartition::stop);
                left.forEach(this::stop);
                left = left.stream()
                        .filter(partition -> !partition.is(Stage.STOPPED))
                        .toList();
                if (left.isEmpty()) {
                    return;
                }
                if (context.nowNs() - begunNs >= SLOW_END_NS) {
                    endsSlowly(term, left);
                }
                LockSupport.parkNanos(this, pauseNs);
            }
        } finally {
            slowEnds.remove(term);
        }
    }

    private void endsSlowly(MemberTerm term, List<OwnedPartition> left) {
        // Work that hangs must not keep this instance from the member lease for good.
        if (!term.isHeld()) {
            throw new IllegalStateException("The member lease is lost, but this work is still running: " + left);
        }
        if (slowEnds.add(term)) {
            context.requestPoll().run();
        }
    }

    /** The terms that are ending, and whose work takes long to stop. */
    public Set<MemberTerm> slowEnds() {
        return slowEnds;
    }

    /** The stopped partitions that would have to wait for the other work of their term. */
    public List<OwnedPartition> stoppedEarly() {
        return all().stream()
                .filter(partition -> slowEnds.contains(partition.term()))
                .filter(partition -> partition.is(Stage.STOPPED) && partition.stays())
                .toList();
    }
}
