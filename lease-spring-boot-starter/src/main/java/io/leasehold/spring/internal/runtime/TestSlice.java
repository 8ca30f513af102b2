package io.leasehold.spring.internal.runtime;

/** A bean that marks a test context with only a part of the application. Listeners that follow a lease may be missing. */
public record TestSlice() {}
