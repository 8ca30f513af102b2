/** The actuator endpoints and the live page, which let operators inspect and control leases. */
@NullMarked
package io.leasehold.spring.endpoint;

import org.jspecify.annotations.NullMarked;
