@NullMarked
package io.leasehold.internal.crash;

import org.jspecify.annotations.NullMarked;
