/** The JSON formats that the stores share. Not part of the API. */
@NullMarked
package io.leasehold.internal.json;

import org.jspecify.annotations.NullMarked;
