package io.leasehold.spring.metrics;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseStatus;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.Workers;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Registers the gauges and counters of leases with any number of registries. The timers of operations come from
 * observations instead. Thread-safe.
 *
 * <p>The meters exist from the start, and are sampled on demand without I/O. The exception is
 * {@code lease.partitions.problem}, whose series are added and removed once a second. Each meter is tagged with the
 * lease's name. The holder and the epoch aren't tags, because each value would create a new series.
 *
 * <p>New meters replace those of an earlier lease with the same name. {@link #close()} removes them.
 *
 * <p>The successor measures {@code lease.handover}. The time begins when it last saw its predecessor renew or release
 * the lease, and ends when its own listeners have started. The real gap can be longer: the predecessor's last message
 * may have been earlier, and a renewal is seen up to one poll late. A hand-over isn't measured if the successor never
 * saw the lease change, or if its listeners failed to start.
 */
final class LeaseMetrics implements MeterBinder, AutoCloseable {
    static final Executor IN_A_SECOND = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Workers.SHARED);

    private final Supplier<Stream<LeaderLifecycle>> leases;
    private final Supplier<Stream<Partitions>> partitioned;
    private final Set<MeterRegistry> registries = ConcurrentHashMap.newKeySet();
    private final Set<ProblemGauges> problems = ConcurrentHashMap.newKeySet();
    /** Compares by identity, because meters with the same name and tags are equal even if their leases differ. */
    private final Set<Meter> meters = Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

    /** The suppliers are called only by {@link #bindTo}, because they can create beans. */
    LeaseMetrics(Supplier<Stream<LeaderLifecycle>> leases, Supplier<Stream<Partitions>> partitioned) {
        this.leases = leases;
        this.partitioned = partitioned;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        registries.add(registry);
        // Partitions come first, so that a lease of the same name keeps its gauges.
        partitioned.get().forEach(partitions -> bind(partitions, registry));
        leases.get().forEach(lease -> {
            LeaseBinding binding = new LeaseBinding(registry, lease);
            binding.bindLease();
            binding.bindListeners();
            binding.bindCounts();
            binding.bindRenewals();
        });
    }

    @Override
    public void close() {
        problems.forEach(ProblemGauges::close);
        for (MeterRegistry registry : registries) {
            registry.getMeters().stream().filter(meters::contains).forEach(registry::remove);
        }
    }

    private void bind(Partitions partitions, MeterRegistry registry) {
        Binding binding = new Binding(registry, partitions, partitions.name());
        binding.unverified(partitions::unverifiedRenews, partitions::unverifiedStreak);
        binding.calls(PartitionWiring.of(partitions).calls());
        binding.gauge(
                "lease.partitions.held",
                "Partitions that this instance works on",
                () -> partitions.status().held());
        binding.gauge(
                "lease.partitions.share",
                "Partitions that this instance should have",
                () -> partitions.status().share());
        binding.gauge(
                "lease.partitions.free",
                "Partitions without an owner, or whose owner is unresponsive or can't start their work",
                () -> partitions.status().free());
        binding.counter(
                "lease.partitions.moved",
                "Partitions that this instance gave to others",
                binding.name,
                () -> partitions.status().moved());
        binding.gauge(
                "lease.partitions.problems",
                "Problems that block the work on partitions on this instance",
                () -> partitions.problems().size());
        ProblemGauges gauges = new ProblemGauges(partitions, registry, IN_A_SECOND);
        problems.add(gauges);
        gauges.refresh();
    }

    /** Registers the meters of an unpartitioned lease with one registry. */
    private final class LeaseBinding extends Binding {
        private final LeaderLifecycle lifecycle;
        private final LeaderLease lease;

        LeaseBinding(MeterRegistry registry, LeaderLifecycle lifecycle) {
            super(registry, lifecycle.lease(), lifecycle.lease().settings().name());
            this.lifecycle = lifecycle;
            this.lease = lifecycle.lease();
        }

        void bindLease() {
            gauge("lease.role", "1 while this process holds the lease, else 0", () -> lease.isHeld() ? 1 : 0);
            gauge("lease.standby", "1 while this process could take over, else 0", () -> isReady() ? 1 : 0);
            int candidate = ManagedLease.ACCESSOR.get(lifecycle).isCandidate() ? 1 : 0;
            gauge("lease.candidate", "0 if this process is configured never to lead, else 1", () -> candidate);
            gauge("lease.epoch", "The highest epoch that this process has seen", () -> status().epoch());
            seconds(
                    "lease.ttl",
                    "How long a term lasts without a confirmed renewal",
                    () -> lease.settings().ttl());
            seconds(
                    "lease.remaining",
                    "How long the term lasts without a further confirmed renewal; 0 on a standby",
                    () -> status().remaining());
            seconds(
                    "lease.since.confirmed",
                    "Time since the last confirmed renewal; 0 on a standby",
                    () -> status().sinceConfirmed());
            unverified(() -> status().unverifiedRenews(), () -> status().unverifiedStreak());
        }

        void bindListeners() {
            calls(ManagedLease.ACCESSOR.get(lifecycle).calls());
            gauge(
                    "lease.listeners.running",
                    "Listener containers that run",
                    () -> lifecycle.listeners().running().size());
            gauge(
                    "lease.listeners.stopped",
                    "Listener containers that do not run",
                    () -> lifecycle.listeners().stopped().size());
            gauge(
                    "lease.listeners.stop.unconfirmed",
                    "1 while listeners have not stopped in time, else 0",
                    () -> lifecycle.listeners().stage() == Stage.STOP_NOT_CONFIRMED ? 1 : 0);
            gauge(
                    "lease.messages.in.flight",
                    "Messages being handled, and calls of @LeaderOnly methods in progress",
                    () -> lifecycle.listeners().inFlight());
            counter(
                    "lease.messages.refused",
                    "Messages not handled because this process did not hold the lease",
                    name,
                    () -> lifecycle.listeners().refusedMessages());
            counter(
                    "lease.calls.skipped",
                    "Calls of @LeaderOnly methods skipped because this process did not lead, or the job was running",
                    name,
                    () -> lifecycle.listeners().skippedCalls());
            counter(
                    "lease.listeners.start.failures",
                    "Failed attempts to start the listeners",
                    name,
                    () -> lifecycle.listeners().startFailures());
        }

        void bindRenewals() {
            for (RenewOutcome outcome : RenewOutcome.values()) {
                counter(
                        "lease.renewals",
                        "Renewals of the lease, by outcome",
                        name.and("outcome", text(outcome)),
                        () -> lease.counts().renewals().getOrDefault(outcome, 0L));
            }
        }

        void bindCounts() {
            for (CommitOutcome outcome : CommitOutcome.values()) {
                Tags tags = name.and("outcome", text(outcome));
                counter(
                        "lease.commits",
                        "Commits of the state, by outcome",
                        tags,
                        () -> lease.counts().commits().getOrDefault(outcome, 0L));
            }
            String terms = "Terms begun, and terms ended by reason";
            counter(
                    "lease.transitions",
                    terms,
                    name.and("reason", "acquired"),
                    () -> lease.counts().acquired());
            for (SurrenderReason reason : SurrenderReason.values()) {
                Tags tags = name.and("reason", text(reason));
                counter(
                        "lease.transitions",
                        terms,
                        tags,
                        () -> lease.counts().surrendered().getOrDefault(reason, 0L));
            }
            removeEarlier("lease.handover", name);
            meters.add(FunctionTimer.builder(
                            "lease.handover",
                            lease,
                            l -> l.counts().handOvers().number(),
                            l -> l.counts().handOvers().time().toNanos(),
                            TimeUnit.NANOSECONDS)
                    .description("Hand-overs, from the predecessor's last sign of life to the listeners' start")
                    .tags(name)
                    .register(registry));
        }

        private LeaseStatus status() {
            return lease.status();
        }

        private boolean isReady() {
            LeaseStatus status = status();
            return status.phase() == Phase.STANDBY
                    && status.reachable()
                    && status.stateFailure() == null
                    && status.resting().isZero();
        }
    }

    /** Registers meters with one registry, and tags them with the lease's name. */
    private class Binding {
        final MeterRegistry registry;
        final Tags name;
        private final Object source;

        Binding(MeterRegistry registry, Object source, String name) {
            this.registry = registry;
            this.source = source;
            this.name = Tags.of("name", name);
        }

        final void gauge(String meter, String description, Supplier<Number> value) {
            gauge(meter, description, null, value);
        }

        final void unverified(Supplier<Number> count, Supplier<Number> streak) {
            gauge("lease.renew.unverified", "Unverified renewals since the start", count);
            gauge("lease.renew.unverified.streak", "Unverified renewals in a row", streak);
        }

        final void calls(RunningCalls calls) {
            seconds("lease.calls.oldest", "Age of the oldest running message, event or call; 0 if none", calls::oldest);
            gauge("lease.calls.hanging", "Calls that haven't finished or committed within their limit", calls::hanging);
        }

        final void seconds(String meter, String description, Supplier<Duration> time) {
            gauge(meter, description, "seconds", () -> time.get().toNanos() / 1e9);
        }

        private void gauge(String meter, String description, @Nullable String unit, Supplier<Number> value) {
            removeEarlier(meter, name);
            meters.add(Gauge.builder(meter, value)
                    .description(description)
                    .baseUnit(unit)
                    .tags(name)
                    .register(registry));
        }

        /** The registry references a counter's source weakly. The gauges keep that source reachable. */
        final void counter(String meter, String description, Tags tags, Supplier<Number> value) {
            removeEarlier(meter, tags);
            meters.add(FunctionCounter.builder(meter, source, s -> value.get().doubleValue())
                    .description(description)
                    .tags(tags)
                    .register(registry));
        }

        /** Removes an existing meter. The registry would otherwise keep it, still bound to an earlier lease. */
        final void removeEarlier(String meter, Tags tags) {
            registry.removeByPreFilterId(new Meter.Id(meter, tags, null, null, Meter.Type.OTHER));
        }
    }

    private static String text(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
