package io.leasehold;

import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/** A state store whose witness hears of every state that it hands out or acknowledges. */
public final class VouchingStateStore implements StateStore {
    /** Hears of what is begun. */
    public interface Witness {
        Vouched begun(long epoch, boolean opens);
    }

    /** Hears of the keys in the state that was handed out or acknowledged. */
    public interface Vouched {
        void with(Set<String> keys);
    }

    private final StateStore store;
    private final Witness witness;

    public VouchingStateStore(StateStore store, Witness witness) {
        this.store = store;
        this.witness = witness;
    }

    @Override
    public StateHead head() {
        return store.head();
    }

    @Override
    public StateSession open(long epoch, String holder, String leaseId) {
        Vouched vouched = witness.begun(epoch, true);
        StateSession session = store.open(epoch, holder, leaseId);
        vouched.with(session.entries().keySet());
        return new PassedSession(session) {
            @Override
            public void write(UnaryOperator<Map<String, String>> change) {
                Vouched written = witness.begun(epoch, false);
                AtomicReference<Map<String, String>> entries = new AtomicReference<>(Map.of());
                super.write(before -> {
                    Map<String, String> after = change.apply(before);
                    entries.set(after);
                    return after;
                });
                written.with(Objects.requireNonNull(entries.get()).keySet());
            }
        };
    }

    @Override
    public Map<String, String> snapshot() {
        return store.snapshot();
    }

    @Override
    public String location() {
        return store.location();
    }
}
