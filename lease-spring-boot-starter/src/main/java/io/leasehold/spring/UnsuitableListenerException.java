package io.leasehold.spring;

import io.leasehold.store.LeaseConfigurationException;

/**
 * A listener or a {@link LeaderOnly} method can't follow a lease.
 *
 * @deprecated Catch {@link LeaseConfigurationException}.
 */
@Deprecated
public class UnsuitableListenerException extends LeaseConfigurationException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param problem what is wrong
     * @param action the remedy
     */
    public UnsuitableListenerException(String problem, String action) {
        super(problem, action);
    }
}
