package io.leasehold.torture;

import io.leasehold.LeaseObserver;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import org.jspecify.annotations.Nullable;

/** Writes down how claims, renews and drains end. Safe for use by several threads. */
final class HistoryObserver implements LeaseObserver {
    private final History history;

    HistoryObserver(History history) {
        this.history = history;
    }

    @Override
    public Observed begin(Operation operation, String lease, String holder, long epoch) {
        long fromNs = System.nanoTime();
        return (outcome, failure) -> {
            HistoryEvent event = event(operation, outcome);
            if (event != null) {
                history.note(new HistoryLine(fromNs, System.nanoTime(), event, epoch, 0, outcome.name()));
            }
        };
    }

    private static @Nullable HistoryEvent event(Operation operation, Outcome outcome) {
        return switch (operation) {
            case ACQUIRE -> HistoryEvent.CLAIMED;
            case RENEW -> outcome == Outcome.CONFIRMED ? HistoryEvent.CONFIRMED : HistoryEvent.RENEWED;
            case DRAIN -> HistoryEvent.DRAINED;
            case START, COMMIT -> null;
        };
    }
}
