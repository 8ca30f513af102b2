package io.leasehold.spring.internal.listener;

/** A listener container that always follows a lease. It follows the application's only lease without being named. */
public interface LeaderContainer {}
