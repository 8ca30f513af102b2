@NullMarked
package io.leasehold.internal.partition.work;

import org.jspecify.annotations.NullMarked;
