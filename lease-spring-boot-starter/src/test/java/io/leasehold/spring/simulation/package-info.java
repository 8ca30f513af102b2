/**
 * Runs several instances of a whole application on a manual clock, with a real database. A seed selects the {@link Scenario},
 * {@link Simulation} plays its events, and {@link Checker} compares the {@link History} with the manual's promises.
 */
@NullMarked
package io.leasehold.spring.simulation;

import org.jspecify.annotations.NullMarked;
