package io.leasehold.internal.telemetry;

import org.slf4j.Logger;

/**
 * Where one lease reports what happens.
 *
 * @param log receives the lines about who leads; a lease that is part of something larger discards them
 */
public record Telemetry(LeaseCounters counters, Observers observers, Logger log) {}
