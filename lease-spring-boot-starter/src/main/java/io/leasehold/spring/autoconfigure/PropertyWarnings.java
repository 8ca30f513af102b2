package io.leasehold.spring.autoconfigure;

import io.leasehold.internal.CheckWarnings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Warns about keys that have no effect, and about values that probably select another lease than intended. Values
 * aren't corrected, because data may be stored under them, and running instances may use them.
 */
final class PropertyWarnings {
    private record Mistake(String regex, String description) {}

    private static final Logger LOG = LoggerFactory.getLogger(PropertyWarnings.class);
    private static final int MAX_LOGGED_LENGTH = 500;
    private static final Pattern LOCATION_KEY = Pattern.compile("(name|namespace|path|prefix)$");

    /** Kubernetes sets these variables for each service whose name begins with "lease". */
    private static final Pattern SERVICE_LINK = Pattern.compile("\\.(service\\.host|port)\\b");

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("^[\\s\\p{Z}\\p{Cf}]|[\\s\\p{Z}\\p{Cf}]$", "begins or ends with whitespace"),
            new Mistake("\\$[{(A-Z]|\\{\\{|@[\\w.-]+@", "contains an unresolved placeholder"),
            new Mistake("^[\"'].*[\"']$", "includes the quotes"),
            new Mistake("\\s#", "includes a comment"));

    private final LeaseProperties properties;
    private final LeasePropertySources sources;

    PropertyWarnings(LeaseProperties properties, Environment environment) {
        this.properties = properties;
        this.sources = new LeasePropertySources(environment);
    }

    void log() {
        Set<String> keys = new TreeSet<>(PropertyKeys.GLOBAL);
        if (properties.name() == null && (properties.leases().isEmpty() || properties.spread())) {
            keys.add("spring.application.name");
        }
        for (ConfigurationPropertySource source : sources.all()) {
            for (ConfigurationProperty property : LeasePropertySources.properties(source)) {
                checkKey(property, LeasePropertySources.isVariables(source));
                keys.addAll(PropertyKeys.candidates(property.getName()));
            }
        }
        keys.stream().filter(LOCATION_KEY.asPredicate()).forEach(key -> checkValue(key, sources.value(key)));
        checkLeaseNames();
    }

    /** Warns about an unknown key. Never logs the value, which may be a misplaced secret. */
    private void checkKey(ConfigurationProperty property, boolean isVariable) {
        ConfigurationPropertyName name = PropertyKeys.withoutIndex(property.getName());
        boolean isRefused =
                LeasePropertySources.ROLE_KEY.matcher(PropertyKeys.text(name)).matches();
        if (isKnown(name, isVariable) || isEmptySection(property) || isRefused) {
            return;
        }
        LOG.warn(
                "The property {} is unknown and has no effect on the lease.{} Origin: {}",
                printable(PropertyKeys.text(property.getName())),
                PropertyKeys.nearest(name)
                        .map(key -> " Did you mean " + printable(key) + "?")
                        .orElse(""),
                printable(String.valueOf(property.getOrigin())));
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

    private static void checkValue(String subject, String value) {
        MISTAKES.stream()
                .filter(mistake ->
                        Pattern.compile(mistake.regex()).matcher(value).find())
                .findFirst()
                .ifPresent(mistake -> CheckWarnings.log(
                        LOG,
                        "{} is '{}', which {}. Instances with the intended value don't share this lease or its state."
                                + " Correct the value, unless a lease in use already has it. To move such a lease,"
                                + " follow lease-core/docs/recovery.md.",
                        printable(subject),
                        printable(value),
                        mistake.description()));
    }

    private void checkLeaseNames() {
        Map<String, String> spellings = new HashMap<>();
        for (String name : properties.leases().keySet()) {
            checkValue("A name in lease.leases", name);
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

    private static String printable(String text) {
        return StringUtils.truncate(text, MAX_LOGGED_LENGTH).replaceAll("[\\p{Cc}\\p{Cf}]", "?");
    }
}
