@NullMarked
package io.leasehold.upgrade;

import org.jspecify.annotations.NullMarked;
