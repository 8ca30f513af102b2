package io.leasehold.internal.partition;

import java.util.Random;

/** Decides what happens in a {@link World} where several things can. */
interface Choices {
    /** One of several things that are all usual; 0 is the most usual one. */
    int anyOf(int options);

    /** 0, or one of several kinds of trouble, from 1. */
    int trouble(int kinds);

    Choices USUAL = new Choices() {
        @Override
        public int anyOf(int options) {
            return 0;
        }

        @Override
        public int trouble(int kinds) {
            return 0;
        }
    };

    static Choices random(long seed, double trouble) {
        Random random = new Random(seed);
        return new Choices() {
            @Override
            public int anyOf(int options) {
                return random.nextInt(options);
            }

            @Override
            public int trouble(int kinds) {
                return random.nextDouble() < trouble ? 1 + random.nextInt(kinds) : 0;
            }
        };
    }
}
