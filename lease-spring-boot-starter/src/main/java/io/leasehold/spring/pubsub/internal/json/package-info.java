/** Reads Pub/Sub messages as JSON. The entry point is {@code JsonReaders}. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.pubsub.internal.json;

import org.jspecify.annotations.NullMarked;
