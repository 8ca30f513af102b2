@NullMarked
package io.leasehold.versioned;

import org.jspecify.annotations.NullMarked;
