package io.leasehold.spring.support;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Records the healthy work that runs beside an incident, and checks that the incident has left it alone: a frequent cron job, a
 * long job whose side effect isn't fenced, and requests that hold a connection while they call that job. Times are whole seconds
 * since the creation. Thread-safe.
 */
public final class Bystanders {

    /** What an incident may cost the bystanders. */
    public interface Limits {

        /** The longest pause of the cron job: its period, and an ordinary hand-over or offer. */
        int maxPause();

        /** The longest time that a request may hold its connection. */
        int maxRequest();

        /** Whether this second doesn't count towards a pause, for example because the lease's own store is down. */
        default boolean mayPause(int time) {
            return false;
        }

        /** Whether a process has stood still between these times. */
        default boolean wasFrozen(int from, int to) {
            return false;
        }

        /** Whether the instance has lost its term between these times for a documented reason, such as failed renewals. */
        default boolean mayOverlap(Object instance, int from, int to) {
            return false;
        }
    }

    /** A run of the long job, or a request. */
    public final class Activity {

        private final Object instance;
        private final int begun = now();
        private int ended = Integer.MAX_VALUE;

        private Activity(Object instance) {
            this.instance = instance;
        }

        public void end() {
            synchronized (Bystanders.this) {
                ended = Math.min(ended, now());
            }
        }
    }

    private record Overlap(Activity earlier, Activity later) {}

    private final InstantSource clock;
    private final Instant start;
    private final BitSet cronRuns = new BitSet();
    private final List<Activity> longRuns = new ArrayList<>();
    private final List<Activity> requests = new ArrayList<>();
    private final List<Overlap> overlaps = new ArrayList<>();

    public Bystanders(InstantSource clock) {
        this.clock = clock;
        this.start = clock.instant();
    }

    public int now() {
        return (int) Duration.between(start, clock.instant()).toSeconds();
    }

    public synchronized void cronRuns() {
        cronRuns.set(now());
    }

    public synchronized Activity longJobBegins(Object instance) {
        Activity run = new Activity(instance);
        longRuns.stream()
                .filter(earlier -> earlier.ended == Integer.MAX_VALUE)
                .forEach(earlier -> overlaps.add(new Overlap(earlier, run)));
        longRuns.add(run);
        return run;
    }

    public synchronized Activity requestBegins(Object instance) {
        Activity request = new Activity(instance);
        requests.add(request);
        return request;
    }

    public synchronized boolean isLongJobRunning(int time) {
        return longRuns.stream().anyMatch(run -> run.begun <= time && time <= run.ended);
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    public synchronized List<String> violations(Limits limits) {
        List<String> found = new ArrayList<>();
        if (cronRuns.isEmpty() || longRuns.isEmpty() || requests.isEmpty()) {
            return List.of("Bystanders: one of them has never run");
        }
        int paused = 0;
        for (int time = cronRuns.nextSetBit(0); time < now(); time++) {
            paused = cronRuns.get(time) || limits.mayPause(time) ? 0 : paused + 1;
            if (paused == limits.maxPause() + 1) {
                found.add("Bystanders: at %d, the cron job has paused for %d s".formatted(time, paused));
            }
        }
        for (Overlap each : overlaps) {
            if (!limits.mayOverlap(each.earlier.instance, each.earlier.begun, each.later.begun)) {
                found.add("Bystanders: at %d, the long job has begun on %s while it was running on %s"
                        .formatted(each.later.begun, each.later.instance, each.earlier.instance));
            }
        }
        for (Activity request : requests) {
            int held = Math.min(request.ended, now()) - request.begun;
            if (held > limits.maxRequest() && !limits.wasFrozen(request.begun, request.begun + held)) {
                found.add("Bystanders: from %d, a request on %s has held its connection for %d s"
                        .formatted(request.begun, request.instance, held));
            }
        }
        return found;
    }
}
