package io.leasehold;

import java.util.concurrent.TimeUnit;

/**
 * Tries a fixed number of seeds, from 1. {@code -Dleasehold.fuzz.seconds} continues with further seeds until that time has
 * passed, and {@code -Dleasehold.fuzz.seed} repeats one.
 */
public final class Fuzz {
    private static final int SOAK_FACTOR = 50;

    private Fuzz() {}

    /** What is done with one seed. */
    public interface Trial {
        void run(long seed) throws Exception;
    }

    /** Runs the trial for one seed after another, and tells the seed of one that fails. */
    public static void run(String what, int seeds, Trial trial) {
        int last = SearchDepth.of(seeds, SOAK_FACTOR * seeds);
        Long only = Long.getLong("leasehold.fuzz.seed");
        long untilNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Integer.getInteger("leasehold.fuzz.seconds", 0));
        long seed = only != null ? only : 1;
        do {
            try {
                trial.run(seed);
            } catch (Exception | Error e) {
                throw new AssertionError(what + ", -Dleasehold.fuzz.seed=" + seed, e);
            }
            seed++;
        } while (only == null && (seed <= last || System.nanoTime() - untilNs < 0));
        System.out.println("Fuzz: " + what + ", seeds up to " + (seed - 1));
    }

    /** Whether one seed is repeated, so that sums over many mean nothing. */
    public static boolean isRepeated() {
        return Long.getLong("leasehold.fuzz.seed") != null;
    }
}
