package io.leasehold.spring.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one lease, job, listener or stream in one registry. The gauges keep this object reachable until they are
 * removed, whereas the other meters reference it weakly. Thread-safe.
 *
 * @param <S> the status that the meters read
 */
final class MeterGroup<S> {
    private final MeterRegistry registry;
    private final Tags tags;
    private final Supplier<Optional<S>> source;
    private final List<Meter> meters = new CopyOnWriteArrayList<>();

    private volatile S last;

    /** For an object whose methods return current values. */
    MeterGroup(MeterRegistry registry, Tags tags, S live) {
        this(registry, tags, live, Optional::empty);
    }

    /** @param source called for each value of each meter, so its cost must not depend on other work */
    MeterGroup(MeterRegistry registry, Tags tags, S first, Supplier<Optional<S>> source) {
        this.registry = registry;
        this.tags = tags;
        this.last = first;
        this.source = source;
    }

    void gauge(String name, String description, ToDoubleFunction<S> value) {
        gauge(name, description, null, value);
    }

    void seconds(String name, String description, Function<S, Duration> value) {
        gauge(name, description, "seconds", status -> value.apply(status).toNanos() / 1e9);
    }

    /** Like {@link #seconds}, but in whole milliseconds. It reports NaN if the value is null. */
    void duration(String name, String description, Function<S, @Nullable Duration> value) {
        gauge(name, description, "seconds", status -> {
            Duration time = value.apply(status);
            return time == null ? Double.NaN : time.toMillis() / 1e3;
        });
    }

    /** Registers a gauge in seconds since 1970. It reports NaN if the value is null. */
    void timestamp(String name, String description, Function<S, @Nullable Instant> value) {
        gauge(name, description, "seconds", status -> {
            Instant time = value.apply(status);
            return time == null ? Double.NaN : time.toEpochMilli() / 1e3;
        });
    }

    private void gauge(String name, String description, @Nullable String unit, ToDoubleFunction<S> value) {
        removeEarlier(name, tags);
        meters.add(Gauge.builder(name, this, group -> value.applyAsDouble(group.status()))
                .description(description)
                .baseUnit(unit)
                .strongReference(true)
                .tags(tags)
                .register(registry));
    }

    void counter(String name, String description, ToDoubleFunction<S> value, String... moreTags) {
        Tags all = tags.and(moreTags);
        removeEarlier(name, all);
        meters.add(FunctionCounter.builder(name, this, group -> value.applyAsDouble(group.status()))
                .description(description)
                .tags(all)
                .register(registry));
    }

    void timer(String name, String description, ToLongFunction<S> count, Function<S, Duration> total) {
        removeEarlier(name, tags);
        meters.add(FunctionTimer.builder(
                        name,
                        this,
                        group -> count.applyAsLong(group.status()),
                        group -> total.apply(group.status()).toNanos(),
                        TimeUnit.NANOSECONDS)
                .description(description)
                .tags(tags)
                .register(registry));
    }

    /** Removes an existing meter. The registry would otherwise keep it, still bound to an earlier context. */
    private void removeEarlier(String name, Tags all) {
        registry.removeByPreFilterId(new Meter.Id(name, all, null, null, Meter.Type.OTHER));
    }

    /** Falls back to the last status of a job that no longer exists, so that its counters never decrease. */
    private S status() {
        S status = source.get().orElse(last);
        last = status;
        return status;
    }

    /** Lists the meters of each registry only once, because that copies them all. */
    static void remove(Collection<MeterGroup<?>> groups) {
        Map<MeterRegistry, Set<Meter>> own = new HashMap<>();
        groups.forEach(group ->
                own.computeIfAbsent(group.registry, first -> identitySet()).addAll(group.meters));
        own.forEach((registry, meters) ->
                registry.getMeters().stream().filter(meters::contains).forEach(registry::remove));
    }

    /** Another context's meter of the same name is equal, and has to stay. */
    private static Set<Meter> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }
}
