/** A listener container for Google Cloud Pub/Sub that follows a lease. It needs Spring Cloud GCP, but not Spring Integration. */
@NullMarked
package io.leasehold.spring.pubsub;

import org.jspecify.annotations.NullMarked;
