/** A store that uses only Leasehold's public API. */
@NullMarked
package com.example.store;

import org.jspecify.annotations.NullMarked;
