package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.Hazard;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.Deployment;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;

/**
 * Refuses to create a lease under a name or in a place that probably isn't the intended one. A lease that exists is
 * joined, because data is stored there, and running instances may use it. Thread-safe.
 */
final class NewLeaseCheck {
    private record Mistake(String regex, String description) {}

    private static final Logger LOG = LoggerFactory.getLogger(NewLeaseCheck.class);
    private static final Pattern LOCATION_KEY =
            Pattern.compile("\\.(namespace|path|prefix|key-prefix|kubernetes\\.name)$");
    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("^[\\s\\p{Z}\\p{Cf}]|[\\s\\p{Z}\\p{Cf}]$", "begins or ends with whitespace"),
            new Mistake("\\$[{(A-Z]|\\{\\{|@[\\w.-]+@", "contains an unresolved placeholder"),
            new Mistake("^[\"'].*[\"']$", "includes the quotes"),
            new Mistake("\\s#", "includes a comment"));

    private final LeaseProperties properties;
    private final LeasePropertySources sources;
    private final Deployment deployment;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    NewLeaseCheck(LeaseProperties properties, Environment environment, Deployment deployment) {
        this.properties = properties;
        this.sources = new LeasePropertySources(environment);
        this.deployment = deployment;
    }

    /** @param settings those of a configured lease, or of its first member */
    void run(LeaseSettings settings, StoreFactory leases, Supplier<StoreFactory> states) throws LeaseStoreException {
        Search search = new Search(settings, leases, states);
        for (String mistake : ownMistakes(settings.name())) {
            report(mistake, deployment.isChecked() && !search.exists(settings.name()));
        }
        // A service that already has a lease under such a prefix may add another one.
        for (String mistake : mistakesIn(PropertyKeys.GLOBAL)) {
            report(mistake, deployment.isChecked() && !search.anyExists());
        }
        if (deployment.isChecked() && followsApplicationName(leases) && !search.isAlwaysNew()) {
            requireJoined(KeyCheck.printable(settings.name()), search.exists(settings.name()));
        }
    }

    private void requireJoined(String name, boolean exists) {
        if (!exists) {
            throw new LeaseConfigurationException(
                    "lease.name is not set, and the store has no lease '" + name
                            + "'. If the application was renamed, a"
                            + " new lease would have a second leader and no checkpoints.",
                    "Set lease.name to the application's former name if it was renamed, and otherwise to " + name
                            + ".");
        } else if (warned.add(name)) {
            CheckWarnings.log(
                    LOG,
                    "Set lease.name={}. Without it, the start fails in a new environment, and after the server has lost the lease.",
                    name);
        }
    }

    /** A directory's marker already reveals another name. */
    private boolean followsApplicationName(StoreFactory leases) {
        return properties.name() == null
                && properties.leases().isEmpty()
                && !leases.name().equals("file")
                && !(leases.name().equals("kubernetes")
                        && !sources.value("lease.kubernetes.name").isEmpty());
    }

    private void report(String mistake, boolean refuses) {
        if (refuses) {
            throw new LeaseConfigurationException(
                    mistake + " No such lease exists, and instances with the intended value wouldn't share a new one.",
                    "Correct the value.");
        } else if (warned.add(mistake)) {
            CheckWarnings.log(
                    LOG,
                    "{} Instances with the intended value don't share this lease or its state. Correct the value, unless a"
                            + " lease in use already has it. To move such a lease, follow lease-core/docs/recovery.md.",
                    mistake);
        }
    }

    private List<String> ownMistakes(String member) {
        if (properties.leases().isEmpty()) {
            return mistakeIn(properties.name() == null ? "spring.application.name" : "lease.name", member)
                    .toList();
        }
        String name = properties.leases().keySet().stream()
                .filter(each -> firstOf(each).equals(member))
                .findFirst()
                .orElse(member);
        String prefix = name.contains(".") ? "lease.leases[" + name + "]" : "lease.leases." + name;
        return Stream.concat(
                        mistakeIn("A name in lease.leases", name),
                        mistakesIn(List.of(prefix + ".file.path", prefix + ".state.path")).stream())
                .toList();
    }

    private List<String> mistakesIn(List<String> keys) {
        return keys.stream()
                .filter(LOCATION_KEY.asPredicate().and(properties::uses))
                .flatMap(key -> mistakeIn(key, sources.value(key)))
                .toList();
    }

    private static Stream<String> mistakeIn(String subject, String value) {
        return MISTAKES.stream()
                .filter(mistake -> !value.isBlank()
                        && Pattern.compile(mistake.regex()).matcher(value).find())
                .limit(1)
                .map(mistake -> KeyCheck.printable(subject) + " is '" + KeyCheck.printable(value) + "', which "
                        + mistake.description() + ".");
    }

    private String firstOf(String lease) {
        return properties.isPartitioned(lease) ? lease + Leases.FIRST_SUFFIX : lease;
    }

    /** Looks for leases that have had a term. Creates nothing. */
    private final class Search {
        private final LeaseSettings settings;
        private final StoreFactory leases;
        private final Supplier<StoreFactory> states;

        Search(LeaseSettings settings, StoreFactory leases, Supplier<StoreFactory> states) {
            this.settings = settings;
            this.leases = leases;
            this.states = states;
        }

        boolean anyExists() throws LeaseStoreException {
            for (String other : properties.leases().keySet()) {
                if (exists(firstOf(other))) {
                    return true;
                }
            }
            return properties.leases().isEmpty() && exists(settings.name());
        }

        /** A database in this process's memory has no lease under a former name. */
        boolean isAlwaysNew() throws LeaseStoreException {
            try (LeaseStore lease = leases.findLeaseStore(settings).orElse(null)) {
                return lease != null
                        && Hazard.of(lease).stream().anyMatch(hazard -> hazard.kind() == Hazard.Kind.ALWAYS_NEW);
            }
        }

        boolean exists(String name) throws LeaseStoreException {
            LeaseSettings named = settings.named(name);
            try (LeaseStore lease = leases.findLeaseStore(named).orElse(null)) {
                return (lease != null && lease.read().epoch() > 0) || stateHasTerm(named);
            }
        }

        /** The lease's record may have been deleted, and {@code lease.store=none} writes none. */
        private boolean stateHasTerm(LeaseSettings lease) {
            try {
                return properties.state().store() != Store.NONE
                        && states.get()
                                .findStateStore(lease)
                                .filter(state -> state.head().epoch() > 0)
                                .isPresent();
            } catch (StateStoreException e) {
                if (properties.store() == Store.NONE) {
                    throw e;
                }
                LOG.debug("Lease {}: the state can't be read, and may be a bean of the application", lease.name(), e);
                return false;
            }
        }
    }
}
