package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConverterNotFoundException;

/**
 * Binds an entry of {@code lease.leases} that has no properties of its own. Older versions of Spring Boot can't convert
 * its empty value.
 */
class EmptyLeases extends AbstractBindHandler {

    EmptyLeases(BindHandler parent) {
        super(parent);
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (error instanceof ConverterNotFoundException
                && target.getType().resolve() == LeaseProperties.Named.class
                && new Binder(context.getSources())
                        .bind(name, Bindable.of(String.class))
                        .orElse("")
                        .isEmpty()) {
            return new Binder().bindOrCreate(name, target, null);
        }
        return super.onFailure(name, target, context, error);
    }
}
