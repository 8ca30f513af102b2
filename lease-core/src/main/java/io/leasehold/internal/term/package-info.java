/** A term and its deadline, which the election and the state share. Not part of the API. */
@NullMarked
package io.leasehold.internal.term;

import org.jspecify.annotations.NullMarked;
