package io.leasehold.spring.internal.stream;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.Workers;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.util.function.SingletonSupplier;

/** The {@link LeaderStream} beans of an application context. It has none until all singletons exist. Thread-safe. */
public final class Streams
        implements SmartInitializingSingleton,
                DisposableBean,
                ApplicationListener<PayloadApplicationEvent<LeadershipAcquired>> {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    private final ConfigurableListableBeanFactory beans;
    private final Supplier<List<StreamLease>> leases;
    /** Spring doesn't cache a lookup that creates no bean, and each term of each lease needs the result. */
    private final Supplier<List<String>> leaseBeans;

    private final Set<String> partitioned = ConcurrentHashMap.newKeySet();

    private final LeaseRuntime runtime;
    private final CompletableFuture<Void> destroyed = new CompletableFuture<>();

    private final List<StreamLifecycle> lifecycles = new ArrayList<>();
    private volatile List<StreamBean> streams = List.of();
    private boolean found;

    public Streams(ConfigurableListableBeanFactory beans, Supplier<List<StreamLease>> leases, LeaseRuntime runtime) {
        this.beans = beans;
        this.leases = leases;
        this.runtime = runtime;
        this.leaseBeans =
                SingletonSupplier.of(() -> List.of(beans.getBeanNamesForType(LeaderLease.class, false, false)));
    }

    /** Also called by the container registry, which may run first. */
    @Override
    public synchronized void afterSingletonsInstantiated() {
        if (found) {
            return;
        }
        found = true;
        List<String> names = Stream.of(beans.getBeanNamesForType(LeaderStream.class))
                .filter(name -> !ScopedProxyUtils.isScopedTarget(name))
                .toList();
        if (names.isEmpty()) {
            return;
        }
        StreamLeases resolver = new StreamLeases(beans, leases.get(), partitioned);
        EventObserver observer = beans.getBeanProvider(EventObserver.class).getIfAvailable(() -> EventObserver.NONE);
        StreamBean.Setup setup = new StreamBean.Setup(runtime, readers(), observer);
        SetupProblems problems = SetupProblems.of(beans);
        streams = names.stream()
                .flatMap(name -> Stream.ofNullable(problems.attempt(() -> create(name, resolver, setup))))
                .toList();
        runtime.repeat(() -> streams.forEach(StreamBean::poll), LeaseRuntime.POLL_INTERVAL, destroyed);
    }

    private StreamBean create(String name, StreamLeases resolver, StreamBean.Setup setup) {
        LeaderStream stream = beans.getBean(name, LeaderStream.class);
        StreamLease lease = resolver.of(name, stream);
        StreamBean bean = new StreamBean(name, stream, lease, EventTransactions.of(name, beans), setup);
        if (lease.leader() == null) {
            LOG.info("The stream {} runs on each partition of {}", name, lease.name());
        } else {
            lifecycles.add(new StreamLifecycle(bean, lease.leader()));
        }
        return bean;
    }

    private ThreadFactory readers() {
        ThreadFactory daemons = Workers.daemons("lease-stream");
        return task -> {
            Thread thread = daemons.newThread(task);
            thread.setContextClassLoader(beans.getBeanClassLoader());
            return thread;
        };
    }

    /** The containers of the streams that follow a lease without partitions. */
    public synchronized List<ListenerContainer> containersOf(String lease) {
        afterSingletonsInstantiated();
        return lifecycles.stream()
                .filter(stream -> stream.leaseName().equals(lease))
                .map(StreamLifecycle::container)
                .toList();
    }

    /** Adds the streams of a partitioned lease to the application's handler. */
    public Partitions.Handler handlerOf(String lease, Partitions.Handler application) {
        partitioned.add(lease);
        return new PartitionStreams(() -> streamsOf(lease), state -> recordNames(lease, state), application);
    }

    private List<StreamBean> streamsOf(String lease) {
        return streams.stream()
                .filter(stream -> stream.lease.name().equals(lease))
                .toList();
    }

    /** A term without streams records that too, so that a removed stream isn't taken for a renamed one later. */
    @Override
    public void onApplicationEvent(PayloadApplicationEvent<LeadershipAcquired> event) {
        String name = event.getPayload().name();
        for (String bean : leaseBeans.get()) {
            if (beans.getSingleton(bean) instanceof LeaderLease lease
                    && lease.keepsState()
                    && lease.settings().name().equals(name)) {
                lease.current().ifPresent(term -> recordNames(name, (TransactionalState) term.state()));
            }
        }
    }

    private void recordNames(String lease, TransactionalState state) {
        if (recordsNames()) {
            namesOf(lease).recordIn(state);
        }
    }

    /** Tests with different streams may share a state. */
    private boolean recordsNames() {
        return !TestDetection.isTest(beans);
    }

    /** The names that this instance would record, for each lease that has streams. */
    public Map<LeaseSettings, StreamNames> recordedNames() {
        Map<LeaseSettings, StreamNames> names = new LinkedHashMap<>();
        if (recordsNames()) {
            streams.forEach(stream -> names.put(stream.lease.settings(), namesOf(stream.lease.name())));
        }
        return names;
    }

    private StreamNames namesOf(String lease) {
        return new StreamNames(lease, namesOf(streamsOf(lease)), namesOf(streams));
    }

    private static Set<String> namesOf(List<StreamBean> streams) {
        return streams.stream().map(stream -> stream.name).collect(Collectors.toSet());
    }

    public List<StreamBean> all() {
        return streams;
    }

    @Override
    public void destroy() {
        destroyed.complete(null);
    }
}
