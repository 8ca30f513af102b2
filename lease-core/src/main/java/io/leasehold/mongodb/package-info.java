/** Leases and states in MongoDB. Needs the synchronous MongoDB driver. */
@NullMarked
package io.leasehold.mongodb;

import org.jspecify.annotations.NullMarked;
