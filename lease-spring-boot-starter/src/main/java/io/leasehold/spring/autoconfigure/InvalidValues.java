package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Collects the values of Leasehold's properties that can't be converted, where Spring Boot would stop at the first. Such
 * a property is bound as if it were absent. Used for one binding.
 */
final class InvalidValues extends AbstractBindHandler {
    private static final int LONGEST_VALUE = 100;

    private final Supplier<SetupProblems> problems;

    /** An application can have properties of its own below {@code lease}. */
    private boolean isOwn;

    InvalidValues(BindHandler parent, Supplier<SetupProblems> problems) {
        super(parent);
        this.problems = problems;
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        if (context.getDepth() == 0) {
            isOwn = PropertyKeys.types().contains(target.getType().toClass())
                    || target.getType().resolveGeneric(1) == LeaseProperties.Named.class;
        }
        return super.onStart(name, target, context);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        ConfigurationProperty property = context.getConfigurationProperty();
        String form =
                formOf(ClassUtils.resolvePrimitiveIfNecessary(target.getType().toClass()));
        if (!isOwn || !(error instanceof ConversionFailedException) || property == null || form == null) {
            return super.onFailure(name, target, context, error);
        }
        String value = StringUtils.truncate(String.valueOf(property.getValue()), LONGEST_VALUE);
        problems.get()
                .add(new LeaseConfigurationException(
                        "The property " + PropertyKeys.text(name) + ", set to '" + value + "', is invalid. Origin: "
                                + property.getOrigin() + ".",
                        "Set it to " + form + "."));
        return null;
    }

    private static @Nullable String formOf(Class<?> type) {
        if (type.isEnum()) {
            return "one of "
                    + Stream.of(type.getEnumConstants())
                            .map(each ->
                                    each.toString().toLowerCase(Locale.ROOT).replace('_', '-'))
                            .toList();
        } else if (type == Duration.class) {
            return "a duration with its unit, such as 30s or 500ms";
        } else if (type == Integer.class) {
            return "a whole number";
        }
        return type == Boolean.class ? "true or false" : null;
    }
}
