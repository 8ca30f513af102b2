package io.leasehold.spring.simulation;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.simulation.History.Attempt;
import io.leasehold.spring.simulation.History.Fault;
import io.leasehold.spring.simulation.Platform.Rows;
import io.leasehold.spring.simulation.World.Trap;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The body of all work. It writes a row at its begin and at its end, and one for each call that the scenario puts in between. */
class Worker {
    static final int ASYNC_DELAY = 2;

    /** Longer than {@code lease.stuck-after}, and than twice the time of a long job. */
    static final int HANG = 100;

    private final Instance instance;
    private final World world;
    private final Rows rows;
    private final Services services;
    private final Map<Work, AtomicInteger> runningCalls = new ConcurrentHashMap<>();

    /** Calls that pass through a proxy. */
    static class Services {
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction(Runnable work) {
            work.run();
        }

        @Transactional
        public void inTransaction(Runnable work) {
            work.run();
        }

        @LeaderOnly(value = Work.MAIN, onStandby = SKIP)
        public void onLeader(Runnable work) {
            work.run();
        }

        @LeaderOnly(value = Work.MAIN, onStandby = SKIP)
        @Async
        public void later(Runnable work) {
            work.run();
        }

        @TransactionalEventListener
        public void afterCommit(Runnable work) {
            work.run();
        }
    }

    Worker(Instance instance, Rows rows, Services services) {
        this.instance = instance;
        this.world = instance.world;
        this.rows = rows;
        this.services = services;
    }

    Instance instance() {
        return instance;
    }

    AtomicInteger runningCallsOf(Work job) {
        return runningCalls.computeIfAbsent(job, first -> new AtomicInteger());
    }

    /** Throws checked exceptions as Kotlin does. */
    void performSneakily(Work work, int unit) {
        try {
            perform(work, unit);
        } catch (Exception e) {
            Worker.<RuntimeException>sneak(e);
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void sneak(Throwable failure) throws E {
        throw (E) failure;
    }

    void perform(Work work, int unit) throws Exception {
        if (instance.isGone()) {
            throw new InterruptedException("The process has ended");
        }
        Attempt attempt = world.history.begin(work, unit, instance);
        Optional<LeaderState> state = instance.state(work);
        long epoch = instance.epochFor(work);
        Optional<Lease> main = mainTerm();
        String outcome = "returns from ";
        try {
            rows.add(attempt.row("begin"));
            instance.sleep(work, work.duration() - 1);
            Optional<Trap> trap = world.spring(attempt);
            if (trap.isPresent() && trap.get().event() == Choice.HANG) {
                hang(attempt);
            } else {
                trap.ifPresent(found -> spring(found, attempt));
            }
            callOthers(attempt);
            if (world.scenario.has(Choice.AFTER_COMMIT)) {
                state.ifPresent(found -> instance.context.publishEvent((Runnable) () -> checkpoint(attempt, found)));
            }
            rows.add(attempt.row("end"));
            instance.sleep(work, 1);
            attempt.returned = true;
        } catch (Exception | Error e) {
            outcome = "throws " + e.getClass().getSimpleName() + " in ";
            throw e;
        } finally {
            if (!instance.isGone()) {
                attempt.cutOff = epoch == 0 || instance.epochFor(work) != epoch;
                attempt.metHandOver = !main.equals(mainTerm())
                        || main.filter(Lease::isSurrendering).isPresent();
                attempt.ended = world.history.now;
                world.history.note(instance + " " + outcome + attempt);
            }
        }
    }

    private Optional<Lease> mainTerm() {
        return instance.lease(Work.MAIN).current();
    }

    private void hang(Attempt attempt) throws InterruptedException {
        instance.sleep(attempt.work, HANG);
        History history = world.history;
        boolean logged = history.isReported("hasn't finished", attempt.begun, history.now);
        // An instance that is frozen or shutting down doesn't look for hanging calls.
        boolean looked = instance.isDone() && !history.during(Set.of(Choice.FREEZE), attempt.begun, history.now);
        if (instance.calls(attempt.work).hanging() == 0 || (looked && !logged)) {
            history.violation("Honesty: nothing reports that " + attempt + " hangs");
        }
    }

    private void spring(Trap trap, Attempt attempt) {
        if (trap.event() == Choice.LOST_ANSWER) {
            world.history.faults.add(new Fault(trap.event(), world.history.now, world.history.now + 1));
            beforeCommit(instance.link::loseAnswerToNextCommit);
            return;
        }
        attempt.threwAsTold = true;
        Throwable failure = switch (trap.event()) {
            case THROW_CHECKED -> new IOException("as told");
            case THROW_ERROR -> new LinkageError("as told");
            default -> new IllegalStateException("as told");
        };
        if (trap.afterCommit()
                && !(failure instanceof IOException)
                && TransactionSynchronizationManager.isActualTransactionActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    Worker.<RuntimeException>sneak(failure);
                }
            });
        } else {
            attempt.threwChecked = failure instanceof IOException;
            Worker.<RuntimeException>sneak(failure);
        }
    }

    private static void beforeCommit(Runnable action) {
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCompletion() {
                    action.run();
                }
            });
        }
    }

    private void callOthers(Attempt attempt) {
        boolean ownLease = attempt.work.lease().equals(Work.MAIN);

        for (Choice choice : world.scenario.choices()) {
            Runnable add = () -> rows.add(attempt.row(choice.name()));
            switch (choice) {
                case REQUIRES_NEW -> services.inNewTransaction(add);
                case NESTED -> orHere(ownLease, add, () -> services.onLeader(add));
                case NESTED_ON_ANOTHER_THREAD -> {
                    Runnable call = () -> orHere(ownLease, add, () -> services.onLeader(add));
                    CompletableFuture.runAsync(ownLease ? call : ListenerContainer.partOfWork(call), instance.workers())
                            .join();
                }
                case ASYNC -> orHere(ownLease, add, () -> services.later(() -> callAgainLater(attempt, add)));
                default -> {}
            }
        }
    }

    /** Outlasts the work that has made the call. */
    private void callAgainLater(Attempt attempt, Runnable add) {
        try {
            instance.sleep(attempt, ASYNC_DELAY);
            services.later(add);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The work of another lease has to be told if this instance doesn't lead the main one. */
    private static void orHere(boolean ownLease, Runnable here, Runnable call) {
        try {
            call.run();
        } catch (NotHolderException e) {
            if (ownLease) {
                throw e;
            }
            here.run();
        }
    }

    /** Joins the transaction that has ended. The starter may refuse that, but must not drop the checkpoint. */
    private void checkpoint(Attempt attempt, LeaderState state) {
        String key = "after." + attempt.work;
        try {
            services.inTransaction(() -> state.commit(key, attempt.id));
        } catch (IllegalStateException refused) {
            services.inNewTransaction(() -> state.commit(key, attempt.id));
        }
        // This thread would also see a checkpoint that still waits for a transaction.
        Optional<String> stored = CompletableFuture.supplyAsync(() -> state.get(key), instance.workers())
                .join();
        if (!stored.equals(Optional.of(attempt.id)) && instance.epochFor(attempt.work) > 0 && !instance.link.isDown()) {
            world.history.violation("Safety: the checkpoint after the commit of " + attempt + " was dropped");
        }
    }
}
