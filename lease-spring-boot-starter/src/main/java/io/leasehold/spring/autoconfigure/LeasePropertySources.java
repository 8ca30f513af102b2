package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.setup.SetupProblems;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * A view of the application's property sources that maps environment variables to the leases declared elsewhere. A
 * variable can't contain a dash, so Spring Boot alone would bind {@code LEASE_LEASES_ORDERFEED_TTL} to a second lease
 * beside {@code order-feed}.
 */
final class LeasePropertySources {
    private static final Bindable<Map<String, LeaseProperties.Named>> NAMED_LEASES =
            Bindable.mapOf(String.class, LeaseProperties.Named.class);

    private final List<ConfigurationPropertySource> sources = new ArrayList<>();
    private final Binder binder;
    private boolean hasRenamed;

    LeasePropertySources(Environment environment) {
        this(ConfigurationPropertySources.get(environment), environment);
    }

    private LeasePropertySources(Iterable<ConfigurationPropertySource> originals, Environment environment) {
        List<ConfigurationPropertyName> declared = declaredLeases(originals);
        for (ConfigurationPropertySource source : originals) {
            if (isVariables(source)) {
                addVariables(source, declared);
            } else {
                sources.add(source);
            }
        }
        binder = new Binder(sources, placeholders(originals, environment));
    }

    /**
     * Resolves placeholders from both the environment and the given sources. Only the environment supports relaxed
     * names, but a placeholder configurer can have additional sources.
     */
    private static PlaceholdersResolver placeholders(
            Iterable<ConfigurationPropertySource> originals, Environment environment) {
        List<PropertySource<?>> all = new ArrayList<>();
        ((ConfigurableEnvironment) environment).getPropertySources().forEach(all::add);
        for (ConfigurationPropertySource source : originals) {
            if (source.getUnderlyingSource() instanceof PropertySource<?> underlying) {
                all.add(underlying);
            }
        }
        return new PropertySourcesPlaceholdersResolver(all);
    }

    /** Makes {@link LeaseProperties#leases()} bind from these sources, and collects the problems that the binding shows. */
    static BindHandler bindHandler(BindHandler parent, Environment environment, Supplier<SetupProblems> problems) {
        return new EmptyLeases(new InvalidValues(parent, problems)) {
            @Override
            public @Nullable Object onSuccess(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
                if (name.equals(PropertyKeys.LEASES)
                        && target.getType().resolveGeneric(1) == LeaseProperties.Named.class) {
                    var sources = new LeasePropertySources(context.getSources(), environment);
                    return super.onSuccess(name, target, context, sources.hasRenamed ? sources.leases() : result);
                }
                return super.onSuccess(name, target, context, result);
            }
        };
    }

    Map<String, LeaseProperties.Named> leases() {
        SetupProblems problems = new SetupProblems();
        Map<String, LeaseProperties.Named> leases = binder.bind(
                        PropertyKeys.LEASES,
                        NAMED_LEASES,
                        new EmptyLeases(new InvalidValues(BindHandler.DEFAULT, () -> problems)))
                .orElse(Map.of());
        problems.throwIfAny();
        return leases;
    }

    List<ConfigurationPropertySource> all() {
        return sources;
    }

    /** The effective value of a property, or an empty string. */
    String value(String key) {
        return binder.bind(PropertyKeys.name(key), Bindable.of(String.class)).orElse("");
    }

    static boolean isVariables(ConfigurationPropertySource source) {
        return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
    }

    /** The properties below {@code lease}, if the source can list them. */
    static List<ConfigurationProperty> properties(ConfigurationPropertySource source) {
        return source instanceof IterableConfigurationPropertySource names
                ? names.stream()
                        .filter(PropertyKeys.ROOT::isAncestorOf)
                        .map(source::getConfigurationProperty)
                        .filter(Objects::nonNull)
                        .toList()
                : List.of();
    }

    /**
     * Returns the leases that are declared outside environment variables. Omits names in brackets, because Spring Boot
     * ignores variables for them. Applying such a variable could move an existing lease.
     */
    private static List<ConfigurationPropertyName> declaredLeases(Iterable<ConfigurationPropertySource> originals) {
        return StreamSupport.stream(originals.spliterator(), false)
                .filter(source -> !isVariables(source))
                .flatMap(source -> properties(source).stream())
                .map(ConfigurationProperty::getName)
                .filter(PropertyKeys.LEASES::isAncestorOf)
                .map(name -> name.chop(3))
                .filter(lease -> !lease.isLastElementIndexed())
                .distinct()
                .toList();
    }

    private void addVariables(ConfigurationPropertySource variables, List<ConfigurationPropertyName> declared) {
        Map<String, Object> renamed = new LinkedHashMap<>();
        Set<ConfigurationPropertyName> hidden = new HashSet<>();
        for (ConfigurationProperty variable : properties(variables)) {
            declaredKey(variable.getName(), declared).ifPresent(key -> {
                renamed.put(key, OriginTrackedValue.of(variable.getValue(), variable.getOrigin()));
                hidden.add(variable.getName());
            });
        }
        sources.add(Objects.requireNonNull(ConfigurationPropertySource.from(
                new OriginTrackedMapPropertySource("environment variables", renamed))));
        hasRenamed |= !renamed.isEmpty();
        sources.add(variables.filter(name -> !hidden.contains(name)));
    }

    /**
     * Returns the variable's key with the declared spelling of the lease's name. Unknown keys are renamed too, because
     * they would otherwise define a second lease.
     */
    private static Optional<String> declaredKey(
            ConfigurationPropertyName variable, List<ConfigurationPropertyName> declared) {
        ConfigurationPropertyName property = PropertyKeys.withoutIndex(variable);
        String written = PropertyKeys.uniform(property.toString());
        int size = variable.getNumberOfElements();
        Stream<String> known = declared.stream()
                .flatMap(lease -> PropertyKeys.candidates(lease).stream())
                .filter(key -> PropertyKeys.uniform(key).equals(written))
                .map(key -> key + PropertyKeys.elements(variable, property.getNumberOfElements(), size));
        Stream<String> unknown = declared.stream()
                .filter(lease -> lease.isAncestorOf(variable))
                .map(lease -> PropertyKeys.text(lease) + PropertyKeys.elements(variable, 3, size));
        return Stream.concat(known, unknown).findFirst();
    }
}
