/** Configures the MongoDB store. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.mongodb;

import org.jspecify.annotations.NullMarked;
