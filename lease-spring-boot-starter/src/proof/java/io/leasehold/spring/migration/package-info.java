/** Runs the releases of lease-spring-boot-starter/docs/migrating.md side by side, with the real libraries. */
@NullMarked
package io.leasehold.spring.migration;

import org.jspecify.annotations.NullMarked;
