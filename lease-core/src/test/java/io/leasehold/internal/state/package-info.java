@NullMarked
package io.leasehold.internal.state;

import org.jspecify.annotations.NullMarked;
