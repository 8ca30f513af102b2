/**
 * Leases and their states in MongoDB, through its synchronous driver. Start with
 * {@link io.leasehold.mongodb.MongoStores}.
 */
@NullMarked
package io.leasehold.mongodb;

import org.jspecify.annotations.NullMarked;
