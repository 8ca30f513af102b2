package io.leasehold.spring.internal;

/**
 * Marks the {@code LeaderOnlyPostProcessor}. A context with a bean of this type applies {@code @LeaderOnly}. Internal
 * classes look for this type, so that they don't depend on the post-processor.
 */
public interface LeaderOnlyMarker {}
