package io.leasehold;

import io.leasehold.state.StateSession;
import io.leasehold.store.StateVersion;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Passes everything on to another session, for tests that change a part of it. */
public class PassedSession implements StateSession {
    private final StateSession session;

    public PassedSession(StateSession session) {
        this.session = session;
    }

    @Override
    public Map<String, String> entries() {
        return session.entries();
    }

    @Override
    public void write(UnaryOperator<Map<String, String>> change) {
        session.write(change);
    }

    @Override
    public void verify() {
        session.verify();
    }

    @Override
    public StateVersion version() {
        return session.version();
    }
}
