package io.leasehold;

import io.leasehold.store.LeaseConfigurationException;

/**
 * A value of {@link LeaseSettings} breaks a rule.
 *
 * @deprecated Catch {@link LeaseConfigurationException}.
 */
@Deprecated
public class InvalidSettingException extends LeaseConfigurationException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param setting the setting's name in kebab case
     * @param value its value
     * @param rule the rule that the value breaks
     * @param action the remedy
     */
    public InvalidSettingException(String setting, String value, String rule, String action) {
        super(setting, setting + " is " + value + ": " + rule + ".", action, null);
    }
}
