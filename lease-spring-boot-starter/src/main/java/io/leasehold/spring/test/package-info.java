/**
 * Support for testing an application with an in-memory lease.
 *
 * <p>Annotate a test class with {@link io.leasehold.spring.test.LeaseTest} to replace the application's stores. A test
 * method can then take a {@link io.leasehold.spring.test.TestLease} to grant and revoke the lease.
 *
 * <p>This package needs Spring's test module, and the annotation also needs JUnit Jupiter.
 * {@code spring-boot-starter-test} includes both.
 */
@NullMarked
package io.leasehold.spring.test;

import org.jspecify.annotations.NullMarked;
