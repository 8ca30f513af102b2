/** Adds leases to the actuator's info endpoint. */
@NullMarked
package io.leasehold.spring.info;

import org.jspecify.annotations.NullMarked;
