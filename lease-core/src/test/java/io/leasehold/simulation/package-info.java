/**
 * Seeded random histories of several processes, with faults, pauses and drifting clocks. {@code SimulationTest} is the short
 * run. A newcomer can skip the other classes, which are the simulator.
 */
@NullMarked
package io.leasehold.simulation;

import org.jspecify.annotations.NullMarked;
