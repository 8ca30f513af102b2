/** Detects that the leader's process has ended, so that a standby need not wait for the ttl. Not part of the API. */
@NullMarked
package io.leasehold.internal.crash;

import org.jspecify.annotations.NullMarked;
