/** Configures the Kubernetes store. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.kubernetes;

import org.jspecify.annotations.NullMarked;
