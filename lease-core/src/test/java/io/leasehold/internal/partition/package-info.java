@NullMarked
package io.leasehold.internal.partition;

import org.jspecify.annotations.NullMarked;
