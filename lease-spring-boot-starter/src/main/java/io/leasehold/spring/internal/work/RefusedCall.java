package io.leasehold.spring.internal.work;

import io.leasehold.NotHolderException;

/** The exception of a {@code @LeaderOnly} call that can't run on this instance. */
public final class RefusedCall extends NotHolderException {
    private static final long serialVersionUID = 1L;

    /** A bean that sees each refusal of an unknown caller, on the caller's thread and before it is thrown. */
    public interface Listener {
        void onRefusal(RefusedCall refusal);
    }

    private final String lease;

    public RefusedCall(Object method, String lease) {
        super("The @LeaderOnly method " + method + " was called while this process does not hold the lease '" + lease
                + "'");
        this.lease = lease;
    }

    public String lease() {
        return lease;
    }
}
