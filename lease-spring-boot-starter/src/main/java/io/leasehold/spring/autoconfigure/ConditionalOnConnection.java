package io.leasehold.spring.autoconfigure;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches if a bean of the given type exists. Unlike {@code @ConditionalOnBean}, it also counts beans that aren't
 * default candidates. An application uses such a bean to give the lease a dedicated connection. If the application also
 * has a default connection, a property has to select the dedicated one.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnConnection.OnConnection.class)
@interface ConditionalOnConnection {

    /** The bean's type. If its library is optional, also add {@code @ConditionalOnClass}. */
    Class<?> value();

    /** Evaluates the annotation. */
    final class OnConnection extends SpringBootCondition implements ConfigurationCondition {
        @Override
        public ConfigurationPhase getConfigurationPhase() {
            return ConfigurationPhase.REGISTER_BEAN;
        }

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Class<?> type =
                    metadata.getAnnotations().get(ConditionalOnConnection.class).getClass("value");
            List<String> names = List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                    Objects.requireNonNull(context.getBeanFactory()), type, true, false));
            return new ConditionOutcome(!names.isEmpty(), "the beans of type " + type.getName() + " are " + names);
        }
    }
}
