package io.leasehold.spring.test;

import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Import;

/** Gives the beans of {@link LeaseTest} to a context that a test starts itself. */
@NullMarked
@Import(TestLeaseConfiguration.class)
public final class LeasesInMemory {}
