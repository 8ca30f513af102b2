package io.leasehold.spring.metrics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The series that Prometheus would store for some scrapes. A series begins when it appears, and goes stale when it is gone. */
@NullMarked
final class Recording {
    static final Duration INTERVAL = Duration.ofSeconds(30);

    private final List<Map<String, String>> scrapes = new ArrayList<>();

    /** @param bodies the answer of each target, by its labels; empty if the target is down */
    void add(Map<String, String> bodies) {
        Map<String, String> samples = new HashMap<>();
        bodies.forEach((target, body) -> {
            samples.put("up{" + target + "}", body.isEmpty() ? "0" : "1");
            body.lines().filter(line -> line.startsWith("lease_")).forEach(line -> {
                int end = line.lastIndexOf("} ");
                samples.put(line.substring(0, end) + "," + target + "}", line.substring(end + 2));
            });
        });
        scrapes.add(samples);
    }

    /** Repeats the last scrape. */
    void extend(Duration time) {
        Map<String, String> last = scrapes.get(scrapes.size() - 1);
        for (long i = 0; i < time.dividedBy(INTERVAL); i++) {
            scrapes.add(last);
        }
    }

    /** The time of the last scrape. */
    Duration length() {
        return INTERVAL.multipliedBy(scrapes.size() - 1L);
    }

    /** The values of each series, in promtool's notation. */
    Map<String, String> series() {
        Map<String, String> series = new TreeMap<>();
        Map<String, String> previous = Map.of();
        for (Map<String, String> scrape : scrapes) {
            if (!scrape.equals(previous)) {
                scrape.keySet().forEach(name -> series.computeIfAbsent(name, this::values));
            }
            previous = scrape;
        }
        return series;
    }

    private String values(String name) {
        List<String> values = new ArrayList<>();
        for (int from = 0, to = 0; from < scrapes.size(); from = to) {
            String value = scrapes.get(from).getOrDefault(name, "_");
            while (to < scrapes.size() && value.equals(scrapes.get(to).getOrDefault(name, "_"))) {
                to++;
            }
            int count = to - from;
            if (!value.equals("_")) {
                values.add(value + "+0x" + (count - 1));
            } else if (from == 0) {
                values.add("_x" + count);
            } else {
                values.add(count == 1 ? "stale" : "stale _x" + (count - 1));
            }
        }
        return String.join(" ", values);
    }
}
