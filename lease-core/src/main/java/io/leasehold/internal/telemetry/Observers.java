package io.leasehold.internal.telemetry;

import io.leasehold.LeaseObserver;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.internal.term.Term;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The observers of one lease. Their exceptions are logged and never propagate. Thread-safe. */
public final class Observers {
    private static final Logger LOG = LoggerFactory.getLogger(Observers.class);

    public static final Observed UNOBSERVED = (outcome, failure) -> {};

    private final List<GuardedObserver> observers = new CopyOnWriteArrayList<>();

    public void add(LeaseObserver observer) {
        observers.add(new GuardedObserver(observer));
    }

    public Observed begin(Operation operation, Term term) {
        return begin(operation, term.leaseName(), term.holder(), term.epoch());
    }

    public Observed begin(Operation operation, String lease, String holder, long epoch) {
        if (observers.isEmpty()) {
            return UNOBSERVED;
        }
        return new All(observers.stream()
                .map(observer -> observer.begin(operation, lease, holder, epoch))
                .toList());
    }

    private record All(List<Observed> begun) implements Observed {

        @Override
        public Scope enter() {
            List<Scope> scopes = begun.stream().map(Observed::enter).toList();
            return () -> scopes.reversed().forEach(Scope::close);
        }

        @Override
        public void end(Outcome outcome, @Nullable Throwable failure) {
            begun.forEach(observation -> observation.end(outcome, failure));
        }
    }

    /** Catches an observer's exceptions, and logs the first of each streak. */
    private static final class GuardedObserver implements LeaseObserver {
        private final LeaseObserver observer;
        private final AtomicBoolean failing = new AtomicBoolean();

        GuardedObserver(LeaseObserver observer) {
            this.observer = observer;
        }

        @Override
        public Observed begin(Operation operation, String lease, String holder, long epoch) {
            try {
                return new Guarded(lease, operation, observer.begin(operation, lease, holder, epoch));
            } catch (Throwable e) {
                failed(lease, operation, e);
                return UNOBSERVED;
            }
        }

        private void failed(String lease, Operation operation, Throwable cause) {
            if (failing.compareAndSet(false, true)) {
                LOG.warn(
                        "Lease {}: {} failed to observe {}; leadership isn't affected",
                        lease,
                        observer,
                        operation,
                        cause);
            }
        }

        private final class Guarded implements Observed {
            private final String lease;
            private final Operation operation;
            private final Observed begun;
            private volatile boolean failed;

            Guarded(String lease, Operation operation, Observed begun) {
                this.lease = lease;
                this.operation = operation;
                this.begun = begun;
            }

            @Override
            public Scope enter() {
                try {
                    Scope scope = begun.enter();
                    return () -> guarded(scope::close);
                } catch (Throwable e) {
                    fail(e);
                    return () -> {};
                }
            }

            @Override
            public void end(Outcome outcome, @Nullable Throwable failure) {
                guarded(() -> begun.end(outcome, failure));
                if (!failed) {
                    failing.set(false);
                }
            }

            private void guarded(Runnable call) {
                try {
                    call.run();
                } catch (Throwable e) {
                    fail(e);
                }
            }

            private void fail(Throwable cause) {
                failed = true;
                failed(lease, operation, cause);
            }
        }
    }
}
