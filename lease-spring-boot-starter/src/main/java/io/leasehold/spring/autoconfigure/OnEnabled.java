package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.runtime.StarterSwitch;
import io.leasehold.store.LeaseConfigurationException;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches unless {@code lease.enabled} binds to false. A value that isn't a boolean fails the start. */
final class OnEnabled extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        boolean enabled = StarterSwitch.isOn(context.getEnvironment());
        // A disabled starter has no bean that could run the check, so the application would start its work.
        if (!enabled && StoreCheck.isRequested(context.getEnvironment())) {
            throw new LeaseConfigurationException(
                    "lease.check is set, but lease.enabled is false: there is no lease, and every instance runs everything.",
                    "Remove one of the two properties.");
        }
        return new ConditionOutcome(enabled, "lease.enabled is " + enabled);
    }
}
