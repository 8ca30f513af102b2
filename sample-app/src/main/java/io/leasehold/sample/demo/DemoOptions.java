package io.leasehold.sample.demo;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.convert.DurationStyle;

/**
 * The options of the demo.
 *
 * @param ttl the ttl of the lease
 * @param publishEvery the time from one order to the next
 * @param calm the pause between two faults
 * @param timeout how long the demo waits for an expected event; the option {@code --patience}
 */
record DemoOptions(Duration ttl, Duration publishEvery, Duration calm, Duration timeout) {
    static final String USAGE = """
            Usage: java -jar sample-app.jar demo [options]
              --ttl=3s               the ttl of the lease
              --publish-every=100ms  the time from one order to the next
              --calm=1s              the pause between two faults
              --patience=120s        the timeout for each expected event; a start may take ten times as long
            """;

    /**
     * Reads the options.
     *
     * @throws IllegalArgumentException if an option is unknown, or its value is not a positive duration
     */
    static DemoOptions parse(String... args) {
        Map<String, Duration> given = new HashMap<>();
        for (String arg : args) {
            int equals = arg.indexOf('=');
            if (!arg.startsWith("--") || equals < 0) {
                throw new IllegalArgumentException("Not an option with a value: " + arg);
            }
            given.put(arg.substring(2, equals), duration(arg, arg.substring(equals + 1)));
        }
        DemoOptions options = new DemoOptions(
                take(given, "ttl", Duration.ofSeconds(3)),
                take(given, "publish-every", Duration.ofMillis(100)),
                take(given, "calm", Duration.ofSeconds(1)),
                take(given, "patience", Duration.ofSeconds(120)));
        if (!given.isEmpty()) {
            throw new IllegalArgumentException("Unknown options: " + given.keySet());
        }
        return options;
    }

    private static Duration take(Map<String, Duration> given, String name, Duration defaultValue) {
        Duration value = given.remove(name);
        return value == null ? defaultValue : value;
    }

    private static Duration duration(String arg, String value) {
        Duration duration;
        try {
            duration = DurationStyle.detectAndParse(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("Not a duration such as 3s or 100ms: " + arg, e);
        }
        if (duration.toMillis() <= 0) {
            throw new IllegalArgumentException("The duration must be at least 1 ms: " + arg);
        }
        return duration;
    }
}
