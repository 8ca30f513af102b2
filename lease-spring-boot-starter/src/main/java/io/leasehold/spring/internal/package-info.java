/** Shared by the starter's packages. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.internal;

import org.jspecify.annotations.NullMarked;
