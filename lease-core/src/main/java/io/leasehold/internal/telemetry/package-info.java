/** Counters, observers and failure logging. Nothing here affects who leads. Not part of the API. */
@NullMarked
package io.leasehold.internal.telemetry;

import org.jspecify.annotations.NullMarked;
