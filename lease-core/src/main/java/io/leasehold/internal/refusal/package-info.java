/** Creates the deprecated configuration exceptions that applications may still catch. Not part of the API. */
@NullMarked
package io.leasehold.internal.refusal;

import org.jspecify.annotations.NullMarked;
