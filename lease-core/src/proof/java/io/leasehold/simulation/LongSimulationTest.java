package io.leasehold.simulation;

import org.junit.jupiter.api.Tag;

/** Runs enough histories to require that every kind of fault has occurred. */
@Tag("full")
class LongSimulationTest extends SimulationTest {
    @Override
    long factor() {
        return 10;
    }
}
