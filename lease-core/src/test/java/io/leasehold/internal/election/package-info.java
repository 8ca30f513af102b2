@NullMarked
package io.leasehold.internal.election;

import org.jspecify.annotations.NullMarked;
