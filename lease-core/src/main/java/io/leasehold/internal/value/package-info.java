/** Converts typed checkpoints to text and back. Not part of the API. */
@NullMarked
package io.leasehold.internal.value;

import org.jspecify.annotations.NullMarked;
