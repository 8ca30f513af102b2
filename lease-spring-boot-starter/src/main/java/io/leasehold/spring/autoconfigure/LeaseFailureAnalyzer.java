package io.leasehold.spring.autoconfigure;

import io.leasehold.store.LeaseConfigurationException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Reports a configuration error and its remedy. Uses the outermost {@link LeaseConfigurationException}, because that
 * one names the property.
 */
final class LeaseFailureAnalyzer extends AbstractFailureAnalyzer<LeaseConfigurationException> {

    @Override
    protected FailureAnalysis analyze(Throwable rootFailure, LeaseConfigurationException cause) {
        return new FailureAnalysis(cause.problem(), cause.action(), cause);
    }
}
