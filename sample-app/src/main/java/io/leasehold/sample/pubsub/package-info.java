/** A Pub/Sub listener with a file lease. Its configuration is {@code pubsub/application.yml}. It needs no other package of the sample. */
@NullMarked
package io.leasehold.sample.pubsub;

import org.jspecify.annotations.NullMarked;
