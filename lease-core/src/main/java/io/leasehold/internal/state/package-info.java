/** The epoch-fenced state of a term. Start reading at {@link TransactionalState}. Not part of the API. */
@NullMarked
package io.leasehold.internal.state;

import org.jspecify.annotations.NullMarked;
