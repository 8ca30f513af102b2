package io.leasehold;

import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records each operation when it has ended, and how many threads are inside one. */
public final class RecordingObserver implements LeaseObserver {
    public final List<String> ended = new ArrayList<>();
    final List<String> causes = new ArrayList<>();
    public int underWay;
    int inside;

    @Override
    public Observed begin(Operation operation, String lease, String holder, long epoch) {
        underWay++;
        return new Observed() {
            @Override
            public Scope enter() {
                inside++;
                return () -> inside--;
            }

            @Override
            public void end(Outcome outcome, @Nullable Throwable failure) {
                underWay--;
                ended.add(operation + " " + epoch + " " + outcome);
                if (failure != null) {
                    causes.add(operation + ": " + failure.getMessage());
                }
            }
        };
    }

    /** What has ended since this was asked last. */
    public List<String> take() {
        List<String> taken = List.copyOf(ended);
        ended.clear();
        return taken;
    }
}
