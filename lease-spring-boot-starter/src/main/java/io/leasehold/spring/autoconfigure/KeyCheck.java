package io.leasehold.spring.autoconfigure;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Refuses an unknown key that was clearly meant as one of Leasehold's, and warns of the others. */
final class KeyCheck {
    private static final Logger LOG = LoggerFactory.getLogger(KeyCheck.class);
    private static final int MAX_LOGGED_LENGTH = 500;

    /** Kubernetes sets these variables for each service whose name begins with "lease". */
    private static final Pattern SERVICE_LINK = Pattern.compile("\\.(service\\.host|port)\\b");

    private final LeaseProperties properties;
    private final LeasePropertySources sources;
    private final ConfigurableListableBeanFactory beans;

    KeyCheck(LeaseProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        this.properties = properties;
        this.sources = new LeasePropertySources(environment);
    }

    /** Comes before any store is opened, because a misspelled key may make a store fail. */
    void run(SetupProblems problems) {
        for (ConfigurationPropertySource source : sources.all()) {
            for (ConfigurationProperty property : LeasePropertySources.properties(source)) {
                problems.collect(() -> checkKey(property, LeasePropertySources.isVariables(source)));
            }
        }
        checkLeaseNames();
    }

    /** Never shows the value, which may be a misplaced secret. */
    private void checkKey(ConfigurationProperty property, boolean isVariable) {
        ConfigurationPropertyName name = PropertyKeys.withoutIndex(property.getName());
        if (isKnown(name, isVariable) || isEmptySection(property)) {
            return;
        }
        String meant =
                PropertyKeys.nearMiss(name).filter(key -> isMistake(name, key)).orElse(null);
        if (meant != null) {
            throw new LeaseConfigurationException(
                    "The property " + printable(PropertyKeys.text(property.getName()))
                            + " is unknown, and would have no effect. Origin: "
                            + printable(String.valueOf(property.getOrigin())) + ".",
                    advice(name, meant));
        }
        LOG.warn(
                "The property {} is unknown and has no effect on the lease.{} Origin: {}",
                printable(PropertyKeys.text(property.getName())),
                PropertyKeys.nearest(name)
                        .map(key -> " Did you mean " + printable(key) + "?")
                        .orElse(""),
                printable(String.valueOf(property.getOrigin())));
    }

    /** The setting of one lease must not be applied to all. With {@code enabled=false}, every instance would work. */
    private static String advice(ConfigurationPropertyName unknown, String meant) {
        return PropertyKeys.LEASES.isAncestorOf(unknown) && !meant.startsWith("lease.leases")
                ? "Remove it. " + meant + " can't be set for a single lease."
                : "If you mean " + printable(meant) + ", rename it. Otherwise remove it, or give it another prefix."
                        + ChangeAdvice.KEEP_IF_IN_USE;
    }

    /** An application can have its own keys below {@code lease}. One that sets the similar key too presumably means both. */
    private boolean isMistake(ConfigurationPropertyName unknown, String meant) {
        return TestDetection.isProduction(beans)
                && (PropertyKeys.LEASES.isAncestorOf(unknown) || (properties.uses(meant) && !isSet(meant)))
                && !new ApplicationKeys(beans, sources).include(unknown);
    }

    private boolean isSet(String key) {
        return !sources.value(key).isEmpty() || !sources.value(key + "[0]").isEmpty();
    }

    private static boolean isKnown(ConfigurationPropertyName name, boolean isVariable) {
        if ((isVariable && SERVICE_LINK.matcher(name.toString()).find())
                || (name.toString().startsWith("lease.jdbc.") && !PropertyKeys.hasJdbcKeys())) {
            return true;
        }
        // A variable may have an underscore in place of each dash.
        return PropertyKeys.candidates(name).stream()
                .flatMap(key -> isVariable ? Stream.of(key, key.replace('-', '.')) : Stream.of(key))
                .map(PropertyKeys::name)
                .anyMatch(name::equals);
    }

    /** YAML turns a section without entries into an empty value. */
    private static boolean isEmptySection(ConfigurationProperty property) {
        ConfigurationPropertyName name = property.getName();
        return property.getValue().toString().isEmpty()
                && PropertyKeys.candidates(name).stream()
                        .map(PropertyKeys::name)
                        .anyMatch(name::isAncestorOf);
    }

    private void checkLeaseNames() {
        Map<String, String> spellings = new HashMap<>();
        for (String name : properties.leases().keySet()) {
            String other = spellings.putIfAbsent(PropertyKeys.uniform(name), name);
            if (other != null) {
                LOG.warn(
                        "lease.leases has the names '{}' and '{}', which are separate leases. If you mean one lease, use"
                                + " the spelling under which its state is stored",
                        printable(other),
                        printable(name));
            }
        }
    }

    static String printable(String text) {
        return StringUtils.truncate(text, MAX_LOGGED_LENGTH).replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
