package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.manual.ScaledApplication.Copy;
import io.leasehold.spring.manual.ScaledApplication.Feature;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Measures how the cost of each feature grows with its size. Runs only when it is named: {@code -Dtest=ScaleBenchmark}.
 *
 * <p>Each size is a web application whose leases are in PostgreSQL without {@code fsync}. Listeners use an embedded
 * Artemis. Each of several leases has a stream and a listener, and each partition has a stream. Leasehold and its
 * baseline alternate in rounds of 100 ms. The start, the idle time and the close have three rounds.
 * {@code -Dleasehold.bench.only=JOBS:1000,LEASES:10} selects features and sizes.
 *
 * <p>The baseline of a scrape has a plain gauge for each value. That of an endpoint returns the same JSON from existing
 * maps, and that of an event has a hand-written fence. The others are the same application without Leasehold.
 */
@NullMarked
@ParameterizedClass
@MethodSource("sizes")
class ScaleBenchmark {
    private static final String SIZES = "JOBS:10,JOBS:100,JOBS:1000,STREAMS:10,STREAMS:100,LISTENERS:10,LISTENERS:100,"
            + "LEASES:10,LEASES:100,PARTITIONS:100,PARTITIONS:1000";
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 9);
    private static final int WARM_UP_ROUNDS = Integer.getInteger("leasehold.bench.warm-up", 10);
    private static final int STARTS = Integer.getInteger("leasehold.bench.starts", 3);
    private static final Duration ROUND = Duration.ofMillis(100);
    private static final Duration REST = Duration.ofSeconds(2);

    private final Feature feature;
    private final int size;
    private final Map<String, List<Double>> figures = new LinkedHashMap<>();
    private final Map<String, List<Double>> baselines = new LinkedHashMap<>();

    ScaleBenchmark(Feature feature, int size) {
        this.feature = feature;
        this.size = size;
    }

    static Stream<Arguments> sizes() {
        return Stream.of(System.getProperty("leasehold.bench.only", SIZES).split(","))
                .map(each -> Arguments.of((Object[]) each.split(":")));
    }

    @Test
    void requestsAndWork() {
        try (ScaledApplication leased = new ScaledApplication(feature, size, true);
                ScaledApplication plain = new ScaledApplication(feature, size, false)) {
            // The meters of new work appear within a second.
            pause(REST);
            compareScrape(leased.bean(PrometheusMeterRegistry.class));
            if (leased.hasStreams()) {
                compare("event", leased::handleEvent, plain::handleEvent);
            }
            if (feature == Feature.LISTENERS || feature == Feature.LEASES) {
                compare("message", leased::handleMessage, plain::handleMessage);
            }
            if (feature == Feature.PARTITIONS) {
                compareForEach(leased.bean(Partitions.class));
            }
            for (String endpoint : List.of("lease", "health", "leasestate")) {
                plain.bean(Copy.class).body = JsonMapper.shared().readValue(get(leased.url(endpoint)), Map.class);
                compare(endpoint, () -> get(leased.url(endpoint)), () -> get(plain.url("copy")));
            }
        }
        print();
    }

    /** Spring Boot's own meters are removed, because they would hide the difference. */
    private void compareScrape(PrometheusMeterRegistry registry) {
        PrometheusMeterRegistry plain = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        for (Meter meter : registry.getMeters()) {
            Meter.Id id = meter.getId();
            if (!id.getName().startsWith("lease.")) {
                registry.remove(meter);
                continue;
            }
            int series = 0;
            for (Measurement unused : meter.measure()) {
                Gauge.builder(id.getName() + ".plain".repeat(series++), () -> size)
                        .description(id.getDescription())
                        .tags(id.getTags())
                        .register(plain);
            }
        }
        compare("scrape", registry::scrape, plain::scrape);
    }

    private void compareForEach(Partitions partitions) {
        LongAdder sum = new LongAdder();
        Consumer<Partition> action = partition -> sum.add(partition.number());
        List<Partition> held = partitions.held();
        compare("forEach", () -> partitions.forEach("count", action), () -> held.forEach(action));
    }

    @Test
    void startRestAndClose() {
        for (int round = -1; round < STARTS; round++) {
            for (boolean leased : List.of(round % 2 == 0, round % 2 != 0)) {
                Map<String, List<Double>> into = round < 0 ? new LinkedHashMap<>() : leased ? figures : baselines;
                long begunNs = System.nanoTime();
                try (ScaledApplication application = new ScaledApplication(feature, size, leased)) {
                    add(into, "start", (System.nanoTime() - begunNs) / 1e6);
                    assertThat(get(application.url("health"))).isNotEmpty();
                    if (round >= 0) {
                        add(into, "idle CPU in a second", idleMillisPerSecond());
                    }
                    begunNs = System.nanoTime();
                }
                add(into, "close", (System.nanoTime() - begunNs) / 1e6);
            }
        }
        print();
    }

    /** Counts the Java threads, and so omits the compiler and the collector. */
    private static double idleMillisPerSecond() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        pause(Duration.ofSeconds(1));
        Map<Long, Long> before = new LinkedHashMap<>();
        for (long id : threads.getAllThreadIds()) {
            before.put(id, threads.getThreadCpuTime(id));
        }
        pause(REST);
        long usedNs = 0;
        for (long id : threads.getAllThreadIds()) {
            usedNs += Math.max(0, threads.getThreadCpuTime(id) - before.getOrDefault(id, 0L));
        }
        return usedNs / 1e6 / REST.toSeconds();
    }

    private void compare(String name, Runnable leased, Runnable plain) {
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            double before = round % 2 == 0 ? millisPerCall(plain) : 0;
            double ofLeased = millisPerCall(leased);
            double ofPlain = round % 2 == 0 ? before : millisPerCall(plain);
            if (round >= 0) {
                add(figures, name, ofLeased);
                add(baselines, name, ofPlain);
            }
        }
    }

    private static double millisPerCall(Runnable call) {
        long begunNs = System.nanoTime();
        int calls = 0;
        while (System.nanoTime() - begunNs < ROUND.toNanos()) {
            call.run();
            calls++;
        }
        return (System.nanoTime() - begunNs) / 1e6 / calls;
    }

    private static byte[] get(String url) {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return body.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void pause(Duration time) {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void add(Map<String, List<Double>> into, String name, double millis) {
        into.computeIfAbsent(name, first -> new ArrayList<>()).add(millis);
    }

    private void print() {
        figures.forEach((name, own) -> {
            List<Double> plain = baselines.getOrDefault(name, List.of());
            List<Double> factors = IntStream.range(0, own.size())
                    .mapToObj(round -> own.get(round) / plain.get(round))
                    .toList();
            System.out.printf(
                    "%s %d, %s: %s ms, baseline %s ms, factor %s%n",
                    feature, size, name, summary(own), summary(plain), summary(factors));
        });
    }

    private static String summary(List<Double> figures) {
        List<Double> sorted = figures.stream().sorted().toList();
        return String.format(
                Locale.ROOT,
                "%,.2f (%,.2f - %,.2f)",
                sorted.get(sorted.size() / 2),
                sorted.getFirst(),
                sorted.getLast());
    }
}
