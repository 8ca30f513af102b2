package io.leasehold.spring.autoconfigure;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches if a property binds to true. Spring Boot's property conditions compare text instead, so they treat
 * {@code yes} or a value with a trailing space as false.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnFlag.OnFlag.class)
@interface ConditionalOnFlag {

    /** The name of the property. */
    String value();

    /** Evaluates the annotation. */
    final class OnFlag extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String name = metadata.getAnnotations().get(ConditionalOnFlag.class).getString("value");
            boolean set = Binder.get(context.getEnvironment())
                    .bind(name, Boolean.class)
                    .orElse(false);
            return new ConditionOutcome(set, name + " is " + set);
        }
    }
}
