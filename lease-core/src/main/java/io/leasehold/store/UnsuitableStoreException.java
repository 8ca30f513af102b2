package io.leasehold.store;

import org.jspecify.annotations.Nullable;

/**
 * A store can't be used, for example because a directory, a table or a permission is missing.
 *
 * @deprecated Catch {@link LeaseConfigurationException}.
 */
@Deprecated
public class UnsuitableStoreException extends LeaseConfigurationException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param problem what is wrong
     * @param action the remedy
     * @param cause the cause, or null
     */
    public UnsuitableStoreException(String problem, String action, @Nullable Throwable cause) {
        super(problem, action, cause);
    }
}
