package io.leasehold.spring.metrics;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.stream.StreamBean;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.spring.internal.work.LeaseWork;
import io.leasehold.spring.internal.work.Pauses;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the meters of jobs, listeners and streams. Jobs can appear and disappear, and a registry can't discover meters on
 * demand. This class therefore refreshes the set of meters periodically until it is closed. Their values are sampled on
 * demand, without I/O. Thread-safe.
 */
final class WorkMetrics implements MeterBinder, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WorkMetrics.class);

    private final Supplier<Stream<LeaderLifecycle>> leases;
    private final Supplier<Stream<Streams>> streams;
    private final Executor later;
    private final Set<Binding> bindings = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * The suppliers are called only by {@link #bindTo}, because they can create beans.
     *
     * @param later runs each task after a delay
     */
    WorkMetrics(Supplier<Stream<LeaderLifecycle>> leases, Supplier<Stream<Streams>> streams, Executor later) {
        this.leases = leases;
        this.streams = streams;
        this.later = later;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Binding binding =
                new Binding(registry, leases.get().toList(), streams.get().toList());
        bindings.add(binding);
        binding.refresh();
    }

    @Override
    public void close() {
        closed = true;
        bindings.forEach(Binding::clear);
    }

    /** The owner of a group of meters. The tag tells its kind. */
    private record Subject(String lease, String tag, String name) {
        Tags tags() {
            return Tags.of("name", lease, tag, name);
        }
    }

    private interface Registration {
        /** Returns null if the subject has just disappeared. */
        @Nullable
        MeterGroup<?> register(Tags tags);
    }

    /** The meters in one registry. */
    private final class Binding {
        private final MeterRegistry registry;
        private final List<LeaderLifecycle> lifecycles;
        private final List<Streams> sources;
        private final Map<Subject, MeterGroup<?>> groups = new HashMap<>();

        Binding(MeterRegistry registry, List<LeaderLifecycle> lifecycles, List<Streams> sources) {
            this.registry = registry;
            this.lifecycles = lifecycles;
            this.sources = sources;
        }

        synchronized void refresh() {
            if (closed) {
                return;
            }
            try {
                reconcile(wanted());
            } catch (RuntimeException e) {
                LOG.debug("The meters of jobs, listeners and streams can't be refreshed; retrying", e);
            }
            later.execute(this::refresh);
        }

        synchronized void clear() {
            reconcile(Map.of());
        }

        /** Needs only names, because it runs each second and rarely finds a change. */
        private Map<Subject, Registration> wanted() {
            Map<Subject, Registration> wanted = new HashMap<>();
            for (LeaderLifecycle lifecycle : lifecycles) {
                ManagedLease managed = ManagedLease.ACCESSOR.get(lifecycle);
                LeaseWork work = managed.work();
                // The tag isn't "job", because Prometheus uses that label for the scrape target.
                for (String job : work.jobs().controls().keySet()) {
                    wanted.put(
                            new Subject(work.name(), "task", job),
                            tags -> JobMeters.register(registry, tags, managed, job));
                }
                work.counts()
                        .messageCounts()
                        .forEach((listener, counts) -> wanted.put(
                                new Subject(work.name(), "listener", listener),
                                tags -> ListenerMeters.register(registry, tags, counts)));
                for (String name : managed.operations().names()) {
                    wanted.put(
                            new Subject(work.name(), "work", name),
                            tags -> registerPause(tags, work.admission().pauses(), name));
                }
            }
            for (Streams source : sources) {
                for (StreamBean stream : source.all()) {
                    wanted.put(
                            new Subject(stream.leaseName(), "stream", stream.name()),
                            tags -> StreamMeters.register(registry, tags, stream));
                }
            }
            return wanted;
        }

        private MeterGroup<String> registerPause(Tags tags, Pauses pauses, String name) {
            MeterGroup<String> meters = new MeterGroup<>(registry, tags, name);
            meters.duration(
                    "lease.paused",
                    "How long the work has been paused; 0 if it isn't, and on a standby",
                    pauses::durationOf);
            return meters;
        }

        private void reconcile(Map<Subject, Registration> wanted) {
            MeterGroup.remove(groups.entrySet().stream()
                    .filter(group -> !wanted.containsKey(group.getKey()))
                    .<MeterGroup<?>>map(Map.Entry::getValue)
                    .toList());
            groups.keySet().retainAll(wanted.keySet());
            wanted.forEach(
                    (subject, meters) -> groups.computeIfAbsent(subject, absent -> meters.register(subject.tags())));
        }
    }
}
