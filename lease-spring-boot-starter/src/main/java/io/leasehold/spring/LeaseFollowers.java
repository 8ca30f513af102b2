package io.leasehold.spring;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.NamedListeners;
import io.leasehold.spring.internal.TestSlice;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/**
 * Finds what follows each lease: the listener containers that {@code lease.listeners} names and those of {@link LeaderOnly}
 * listener methods. It runs in the first phase, to hold them back before the context can start them, and says in the log what
 * runs on the leader only. Safe for use by several threads.
 *
 * <p>While it runs, it looks for containers that were registered since about once a second, and keeps the process alive: in
 * an application whose containers are all held back, nothing else would.
 */
@SuppressWarnings("deprecation")
final class LeaseFollowers
        implements SmartLifecycle,
                SmartInitializingSingleton,
                ApplicationListener<ApplicationContextEvent>,
                Ordered,
                NamedListeners {
    /** Among listeners of the context's events: before scheduled methods, which begin with the same one. */
    static final int ORDER = Ordered.LOWEST_PRECEDENCE - 1;

    private static final Logger LOG = LoggerFactory.getLogger(LeaseFollowers.class);
    private static final Duration LONGEST_TICK = Duration.ofSeconds(1);

    private final ApplicationContext context;
    private final LeaderOnlyPostProcessor leaderOnly;
    private final ObjectProvider<LeaderLifecycle> lifecycles;
    private final ObjectProvider<ListenerSource> sources;
    private @Nullable List<ListenerSource> known;
    private @Nullable ThreadPoolTaskScheduler scheduler;
    private boolean failing;
    private Duration electionTimeout = Duration.ofSeconds(3);

    /**
     * @param lifecycles the leases; not asked for before all singletons exist
     * @param sources the listener containers; likewise
     */
    LeaseFollowers(
            ApplicationContext context,
            LeaderOnlyPostProcessor leaderOnly,
            ObjectProvider<LeaderLifecycle> lifecycles,
            ObjectProvider<ListenerSource> sources) {
        this.context = context;
        this.leaderOnly = leaderOnly;
        this.lifecycles = lifecycles;
        this.sources = sources;
    }

    /** Sets how long the start of the context waits for the election. */
    void setElectionTimeout(Duration timeout) {
        electionTimeout = timeout;
    }

    /** Holds back what exists already: some of it may start in the first phase too. */
    @Override
    public void afterSingletonsInstantiated() {
        ContextHierarchy.checkAncestors(context);
        leaderOnly.findSources(false);
        find(false);
        leases().forEach(lease -> lease.followers().holdBack());
    }

    @Override
    public int getOrder() {
        return ORDER;
    }

    /** The context waits for what is done here. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        if (!event.getApplicationContext().equals(context)) {
            if (event instanceof ContextRefreshedEvent) {
                ContextHierarchy.checkChild(event.getApplicationContext());
            }
            return;
        }
        if (event instanceof ContextClosedEvent) {
            end();
        } else if (LeaderLifecycle.isStart(event)) {
            awaitElection();
        }
    }

    /**
     * Begins to close all leases when the context begins to close, and returns when the listener containers have begun to
     * stop. The context stops them next, and only who stops a container is told when its work has ended.
     */
    private void end() {
        List<LeaderLifecycle> leases = leases();
        for (LeaderLifecycle lease : leases) {
            Future<Void> unused = lease.end();
        }
        leases.forEach(LeaderLifecycle::awaitStops);
    }

    /**
     * If this instance can lead at once, it does so before the application's first work. What is done once, and only on the
     * leader, would otherwise be skipped on every instance.
     */
    private void awaitElection() {
        Map<String, BooleanSupplier> undecided = new TreeMap<>();
        leases().forEach(lease -> undecided.put(lease.name(), lease::isUndecided));
        context.getBeanProvider(Partitions.class)
                .forEach(partitions -> undecided.put(partitions.name(), () -> isUndecided(partitions.status())));
        ListenerContainer.waitWhile(
                () -> undecided.values().stream().anyMatch(BooleanSupplier::getAsBoolean), electionTimeout);
        undecided.values().removeIf(election -> !election.getAsBoolean());
        for (String name : undecided.keySet()) {
            LOG.warn(
                    "Lease {}: the first election didn't finish within {} s. The application starts anyway, and skips"
                            + " the work that needs the lease until it holds it",
                    name,
                    electionTimeout.toSeconds());
        }
    }

    /** Until this instance has joined, the status can show a predecessor. Transfers from running instances aren't awaited. */
    private static boolean isUndecided(Partitions.Status status) {
        boolean joining = status.share() == 0 && status.instances().size() <= status.total();
        boolean alone = status.share() == status.total();
        return status.failure() == null && status.held() < status.total() && (joining || alone || status.free() > 0);
    }

    /** Before everything else, so that no container has been started yet. */
    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }

    /**
     * Holds the containers back.
     *
     * @throws LeaseConfigurationException when a name matches nothing, or a bean would start by itself
     */
    @Override
    public synchronized void start() {
        leaderOnly.findSources(true);
        boolean isSlice = context.getBeanNamesForType(TestSlice.class, false, false).length > 0;
        Set<String> everywhere = find(!isSlice);
        List<LeaderLifecycle> leases = leases();
        leases.forEach(lease -> lease.followers().holdBack());
        leases.forEach(LeaseFollowers::requireHeldBack);
        if (scheduler == null) {
            tell(leases, everywhere);
            scheduler = watch(leases);
        }
    }

    /** Looks at nothing any more. The containers have been stopped by {@link LeaderLifecycle}. */
    @Override
    public synchronized void stop() {
        if (scheduler != null) {
            scheduler.shutdown();
            scheduler = null;
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return scheduler != null;
    }

    private ThreadPoolTaskScheduler watch(List<LeaderLifecycle> leases) {
        ThreadPoolTaskScheduler threads = new ThreadPoolTaskScheduler();
        threads.setThreadNamePrefix("lease-watch-");
        threads.setPoolSize(2);
        threads.initialize();
        Duration tick = leases.stream()
                .map(lease -> lease.lease().settings().renewInterval())
                .filter(renew -> renew.compareTo(LONGEST_TICK) < 0)
                .min(Duration::compareTo)
                .orElse(LONGEST_TICK);
        List<Future<?>> unused = List.of(
                threads.scheduleWithFixedDelay(() -> leases.forEach(LeaderLifecycle::watch), tick),
                threads.scheduleWithFixedDelay(() -> look(leases), tick));
        return threads;
    }

    private void look(List<LeaderLifecycle> leases) {
        try {
            find(false);
            failing = false;
        } catch (RuntimeException e) {
            if (!failing) {
                LOG.warn("Can't look for new listener containers; retrying", e);
            }
            failing = true;
        }
        leases.forEach(lease -> lease.followers().holdBackSoon());
    }

    private List<LeaderLifecycle> leases() {
        return lifecycles.stream().toList();
    }

    /**
     * Adds to each lease what follows it and is new.
     *
     * @param complete whether everything that is named has to exist
     * @return the names of the containers that follow no lease
     */
    private synchronized Set<String> find(boolean complete) {
        if (known == null) {
            known = sources.orderedStream().toList();
        }
        ContainerAssignment assignment = new ContainerAssignment(context, known);
        List<LeaderLifecycle> leases = leases();
        for (LeaderLifecycle lease : leases) {
            assignment.assign(lease, lease.named());
            assignment.assign(lease, leaderOnly.listenersOf(lease));
        }
        leases.forEach(assignment::assignAvailable);
        assignment.apply(complete);
        return assignment.unassigned();
    }

    @Override
    public List<String> namedFor(String lease) {
        return leases().stream()
                .filter(lifecycle -> lease.isEmpty() || lifecycle.name().equals(lease))
                .flatMap(lifecycle -> lifecycle.named().stream())
                .toList();
    }

    private static void requireHeldBack(LeaderLifecycle lifecycle) {
        for (FollowedContainer container : lifecycle.followers().containers()) {
            if (container.startsByItself()) {
                throw new UnsuitableListenerException(
                        "'" + container.name() + "' is to follow the lease, but starts by itself.",
                        "Let its isAutoStartup() return false, or take it out of lease.listeners.");
            }
        }
    }

    private void tell(List<LeaderLifecycle> leases, Set<String> everywhere) {
        Set<String> others = new TreeSet<>(everywhere);
        if (context.getBeanNamesForType(ScheduledTaskHolder.class, false, false).length > 0) {
            others.addAll(leaderOnly.scheduledEverywhere());
        }
        List<String> leaderOnlyWork = new ArrayList<>();
        for (LeaderLifecycle lifecycle : leases) {
            Set<String> work = new TreeSet<>(leaderOnly.methodsOf(lifecycle));
            lifecycle.followers().containers().forEach(container -> work.add(container.name()));
            if (!work.isEmpty()) {
                leaderOnlyWork.add("the leader of " + lifecycle.name() + " runs " + work);
            }
        }
        if (leases.isEmpty()) {
            LOG.info("Every instance runs everything, and works on its share of the partitions");
        } else if (leaderOnlyWork.isEmpty()) {
            LOG.info(
                    "Nothing follows a lease: every instance runs everything{}. To run something on the leader only,"
                            + " annotate its method with @LeaderOnly or name its listener container in lease.listeners",
                    others.isEmpty() ? "" : ", including " + others);
        } else {
            LOG.info(
                    "Only {}{}",
                    String.join(", only ", leaderOnlyWork),
                    others.isEmpty() ? "" : "; every instance runs " + others);
        }
    }
}
