/** Small tools that all packages share. They know nothing about leases. Not part of the API. */
@NullMarked
package io.leasehold.internal;

import org.jspecify.annotations.NullMarked;
