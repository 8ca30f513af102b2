package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.Hazard;
import io.leasehold.internal.partition.StoredCheckpoints;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.Deployment;
import io.leasehold.spring.autoconfigure.internal.StartupChecks.Check;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Creates the stores of a lease and of its state with the factories that the properties select. */
final class ConfiguredStores implements LeaseStores {
    private static final Logger LOG = LoggerFactory.getLogger(ConfiguredStores.class);

    interface StateCheck {
        void run(StateStore state) throws LeaseStoreException;
    }

    private final LeaseProperties properties;
    private final Map<String, StoreFactory> factories = new HashMap<>();
    private final boolean isChosen;
    private final boolean isTest;
    private final StoreAdvice advice;
    private final Deployment deployment;
    private final NewLeaseCheck newLeases;
    private final @Nullable String defaultName;
    private final List<Check> changeChecks = new CopyOnWriteArrayList<>();

    /** The lease stores by name, except those that the application defines as beans. */
    private final Map<String, LeaseStore> checkedLeases = new ConcurrentHashMap<>();

    private final Map<String, StateStore> states = new ConcurrentHashMap<>();

    ConfiguredStores(
            LeaseProperties properties,
            Environment environment,
            Stream<StoreFactory> factories,
            StoreAdvice advice,
            Deployment deployment,
            boolean isTest) {
        this.isTest = isTest;
        this.properties = properties;
        this.advice = advice;
        this.deployment = deployment;
        this.newLeases = new NewLeaseCheck(properties, environment, deployment);
        this.defaultName = LeaseSpec.single(properties, environment).name();
        this.isChosen = Binder.get(environment).bind("lease.store", Store.class).isBound()
                || StringUtils.hasText(properties.file().path())
                || properties.leases().values().stream()
                        .anyMatch(lease -> StringUtils.hasText(lease.file().path()));
        factories.forEach(factory -> this.factories.put(factory.name(), factory));
    }

    @Override
    public LeaseStore leaseStore(LeaseSettings settings) {
        StoreFactory factory = leaseFactory();
        ChangeCheck changes = changeCheck();
        if (changes.isConfigured(settings)) {
            // Comes first, so that a refused lease in files leaves no directory.
            schedule(settings, () -> newLeases.run(settings, factory, this::stateFactory));
        }
        LeaseStore lease = factory.leaseStore(settings);
        schedule(settings, () -> Hazard.of(lease).forEach(deployment::requireOneLeader));
        if (changes.appliesTo(settings)) {
            checkedLeases.put(settings.name(), lease);
            schedule(settings, () -> changes.checkLease(settings, lease));
        }
        return lease;
    }

    @Override
    public StateStore stateStore(LeaseSettings settings) {
        StateStore state = stateFactory().stateStore(settings);
        states.put(settings.name(), state);
        LeaseStore lease = checkedLeases.get(settings.name());
        if (lease != null) {
            schedule(settings, () -> changeCheck().checkState(settings, lease, state));
        }
        return state;
    }

    /** Adds a startup check of a state, unless the application defines that store as a bean. */
    void checkState(String lease, StateCheck check) {
        StateStore state = states.get(lease);
        if (state != null) {
            Check ofState = () -> check.run(state);
            changeChecks.add(ofState);
            stateFactory().scheduleCheck(lease, ofState);
        }
    }

    /** Opens a state in order to read it. Creates nothing. */
    Optional<StateStore> findStateStore(LeaseSettings settings) {
        return stateFactory().findStateStore(settings);
    }

    /** @param first the state of the partitioned lease's first member */
    StoredCheckpoints checkpointsOf(LeaseSettings lease, StateStore first) {
        return new StoredCheckpoints(first, member -> {
            try {
                return findStateStore(lease.named(lease.name() + "-" + member))
                        .map(StateStore::snapshot)
                        .orElse(Map.of());
            } catch (RuntimeException e) {
                // The store may grant access only to the member leases in use.
                LOG.debug("{}: the search for member leases ends early", lease.name(), e);
                return Map.of();
            }
        });
    }

    List<Hazard> hazardsOfState(LeaseSettings settings, StateStore state) throws LeaseStoreException {
        return stateFactory().hazardsOfState(settings, state);
    }

    /** The factories of the file store and of the configured servers. */
    Collection<StoreFactory> factories() {
        return factories.values();
    }

    Deployment deployment() {
        return deployment;
    }

    private void schedule(LeaseSettings lease, Check check) {
        changeChecks.add(check);
        checkingFactory().scheduleCheck(lease.name(), check);
    }

    boolean passesChecks(String lease) {
        return factories.values().stream().allMatch(factory -> factory.passesChecks(lease));
    }

    /** For {@code --lease.check}, which also fails if these checks have no result. */
    void checkChanges() throws LeaseStoreException {
        for (Check check : changeChecks) {
            check.run();
        }
    }

    private ChangeCheck changeCheck() {
        return new ChangeCheck(
                properties,
                defaultName,
                leaseFactory(),
                this::stateFactory,
                factory("lease.store", Store.FILE),
                isTest);
    }

    /** Prefers a server's factory, which waits for the tables, limits the time of a check, and retries it. */
    private StoreFactory checkingFactory() {
        Store ofState = properties.state().store();
        return properties.store() == Store.FILE && ofState != null
                ? factories.getOrDefault(StoreAdvice.key(ofState), leaseFactory())
                : leaseFactory();
    }

    /**
     * Creates the stores of a member lease other than the first. They have no startup check, because the search for
     * member leases opens many stores that are never used.
     */
    Partitions.Stores ofFurtherMember(LeaseSettings settings) {
        return new Partitions.Stores(furtherLeaseStore(settings), stateFactory().furtherStateStore(settings));
    }

    /** Creates a lease store without a startup check. */
    LeaseStore furtherLeaseStore(LeaseSettings settings) {
        return leaseFactory().furtherLeaseStore(settings);
    }

    /**
     * With {@code lease.store=none}, returns the state's factory. The instance reads the lease's id and epoch from that
     * store, so that it can continue the existing state.
     */
    private StoreFactory leaseFactory() {
        if (!isChosen) {
            throw advice.noneChosen();
        }
        return properties.store() == Store.NONE ? stateFactory() : factory("lease.store", properties.store());
    }

    StoreFactory stateFactory() {
        Store own = properties.state().store();
        if (own != null && own != Store.NONE) {
            return factory("lease.state.store", own);
        }
        boolean inFiles = properties.state().path() != null || properties.store() == Store.NONE;
        return factory("lease.store", inFiles ? Store.FILE : properties.store());
    }

    private StoreFactory factory(String property, Store store) {
        StoreFactory factory = factories.get(StoreAdvice.key(store));
        if (factory == null) {
            throw advice.unavailable(property, store);
        }
        return factory;
    }
}
