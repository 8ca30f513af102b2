package io.leasehold.internal;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The monotonic clock and the wall clock. Elapsed time is the larger of their two differences, because the monotonic
 * clock stops while a machine is suspended, and the wall clock can be set back.
 */
public interface LeaseClock {

    LeaseClock SYSTEM = new LeaseClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    };

    long nanoTime();

    long currentTimeMillis();

    default Moment now() {
        return new Moment(nanoTime(), currentTimeMillis());
    }

    default long elapsedNsSince(Moment moment) {
        return now().since(moment);
    }

    /** Formats a duration for the log. */
    static String seconds(long ns) {
        return String.format(Locale.ROOT, "%.1f s", ns / 1e9);
    }

    /** A reading of both clocks. */
    record Moment(long monotonicNs, long wallMs) {

        /** Elapsed nanoseconds. */
        public long since(Moment earlier) {
            return Math.max(monotonicNs - earlier.monotonicNs, TimeUnit.MILLISECONDS.toNanos(wallMs - earlier.wallMs));
        }
    }
}
