package io.leasehold.internal.state;

import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/** The enlistment of a state that wraps another, and adds its own checks to the write. */
public record ForwardingEnlistment(
        Runnable onTag, BiFunction<Map<String, String>, Set<String>, Transactions.Ending> onJoin, Runnable onClose)
        implements Transactions.Enlistment {

    @Override
    public void tag() {
        onTag.run();
    }

    @Override
    public Transactions.Ending join(Map<String, String> entries, Set<String> removals) {
        return onJoin.apply(entries, removals);
    }

    @Override
    public void close() {
        onClose.run();
    }
}
