package io.leasehold.internal.refusal;

import io.leasehold.InvalidSettingException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.UnsuitableStoreException;
import org.jspecify.annotations.Nullable;

/**
 * Creates the deprecated subclasses of {@link LeaseConfigurationException}, so that existing {@code catch} clauses keep
 * working and the callers need no suppression.
 */
public final class Refusals {
    private Refusals() {}

    /** Returns the exception for a setting whose value breaks a rule. */
    @SuppressWarnings("deprecation")
    public static LeaseConfigurationException setting(String setting, String value, String rule, String action) {
        return new InvalidSettingException(setting, value, rule, action);
    }

    /** Returns the exception for a misconfigured store. */
    @SuppressWarnings("deprecation")
    public static LeaseConfigurationException store(String problem, String action, @Nullable Throwable cause) {
        return new UnsuitableStoreException(problem, action, cause);
    }
}
