package io.leasehold.simulation;

import org.junit.jupiter.api.Tag;

/** Runs enough histories to require that every kind of fault has occurred. */
@Tag("full")
class LongSimulationTest extends SimulationTest {
    @Override
    long factor() {
        return 10;
    }

    /** A leader is superseded in only about one of 2,000 histories. */
    @Override
    long runsWithFiles() {
        return 12_000;
    }
}
