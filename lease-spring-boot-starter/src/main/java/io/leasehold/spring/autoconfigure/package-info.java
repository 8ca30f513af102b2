/** The auto-configuration of leases, their properties, and the reports of configuration errors. */
@NullMarked
package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.NullMarked;
