@NullMarked
package io.leasehold.internal.term;

import org.jspecify.annotations.NullMarked;
