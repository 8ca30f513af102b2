/** The leader election and the threads that run it. Start reading at {@link Election}. Not part of the API. */
@NullMarked
package io.leasehold.internal.election;

import org.jspecify.annotations.NullMarked;
