/** A bounded, exhaustive search of the interleavings of the election on the file stores. */
@NullMarked
package io.leasehold.explorer;

import org.jspecify.annotations.NullMarked;
