/** What the Pub/Sub listener container and Spring Integration's Pub/Sub endpoints share. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.pubsub.internal;

import org.jspecify.annotations.NullMarked;
