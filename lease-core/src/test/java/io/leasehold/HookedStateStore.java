package io.leasehold;

import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.util.Map;
import java.util.function.UnaryOperator;

/** A state whose commits hang when a test says so. */
public final class HookedStateStore implements StateStore {
    private final StateStore states;
    public volatile Runnable beforeHead = () -> {};
    public volatile Runnable beforeWrite = () -> {};

    public HookedStateStore(StateStore states) {
        this.states = states;
    }

    @Override
    public StateHead head() {
        beforeHead.run();
        return states.head();
    }

    @Override
    public StateSession open(long epoch, String holder, String leaseId) {
        StateSession session = states.open(epoch, holder, leaseId);
        return new PassedSession(session) {
            @Override
            public void write(UnaryOperator<Map<String, String>> change) {
                beforeWrite.run();
                super.write(change);
            }
        };
    }

    @Override
    public Map<String, String> snapshot() {
        return states.snapshot();
    }

    @Override
    public String location() {
        return states.location();
    }
}
