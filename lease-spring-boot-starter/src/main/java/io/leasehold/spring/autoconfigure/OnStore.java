package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.internal.runtime.StarterSwitch;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnStore} against {@code lease.store} and {@code lease.state.store}. */
final class OnStore extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        Store store = metadata.getAnnotations().get(ConditionalOnStore.class).getEnum("value", Store.class);
        Binder binder = Binder.get(context.getEnvironment());
        boolean named = StarterSwitch.isOn(context.getEnvironment())
                && Stream.of("lease.store", "lease.state.store")
                        .anyMatch(property -> binder.bind(property, Store.class).orElse(null) == store);
        return new ConditionOutcome(
                named,
                ConditionMessage.forCondition(ConditionalOnStore.class)
                        .because((named ? "the lease or its state" : "neither the lease nor its state") + " is kept in "
                                + store));
    }
}
