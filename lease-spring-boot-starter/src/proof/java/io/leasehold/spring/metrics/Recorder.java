package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.simulation.ThreadsAccess;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Runs instances on the test clock, and scrapes them as Prometheus does. Time passes only while their threads are at rest. */
@NullMarked
final class Recorder implements AutoCloseable {
    static final Instant START = Instant.parse("2030-06-01T00:00:00Z");

    /** The default renew interval. */
    private static final Duration STEP = Duration.ofSeconds(5);

    final Recording recording = new Recording();

    private final ThreadsAccess threads = new ThreadsAccess();
    private final List<Target> running = new ArrayList<>();
    private final List<Target> discovered = new ArrayList<>();
    private final List<Target> all = new ArrayList<>();
    private Duration elapsed = Duration.ZERO;

    Recorder() {
        scrape();
    }

    /** No time passes during the start, because its wait for the first election is limited in real time. */
    Target start(String job, String instance, Consumer<Target> application) {
        Target target = new Target(job, instance, START.plus(elapsed));
        application.accept(target);
        running.add(target);
        discovered.add(target);
        all.add(target);
        target.start().join();
        threads.awaitRest();
        return target;
    }

    /** Shuts an instance down. Its target stays, as in a static configuration. */
    void stop(Target target) {
        finish(target.close());
        running.remove(target);
    }

    /** Shuts an instance down, and removes its target, as service discovery does. */
    void remove(Target target) {
        stop(target);
        discovered.remove(target);
    }

    /** Lets all other instances act before this one, so that they win a race for the lease. */
    void slowDown(Target target) {
        running.remove(target);
        running.add(target);
    }

    void run(Duration time) {
        for (long i = 0; i < time.dividedBy(STEP); i++) {
            step();
        }
    }

    private void finish(CompletableFuture<Void> stop) {
        threads.awaitRest();
        for (int steps = 0; !stop.isDone(); steps++) {
            assertThat(steps).as("steps of a stop").isLessThan(1000);
            step();
        }
        stop.join();
    }

    private void step() {
        threads.awaitRest();
        elapsed = elapsed.plus(STEP);
        running.forEach(target -> target.skip(STEP));
        running.forEach(target -> target.catchUp(threads));
        if (elapsed.toMillis() % Recording.INTERVAL.toMillis() == 0) {
            scrape();
        }
    }

    private void scrape() {
        recording.add(discovered.stream().collect(Collectors.toMap(target -> target.labels, Target::scrape)));
    }

    @Override
    public void close() {
        try (threads) {
            finish(CompletableFuture.allOf(running.stream().map(Target::close).toArray(CompletableFuture[]::new)));
            all.forEach(Target::endThreads);
        }
    }
}
