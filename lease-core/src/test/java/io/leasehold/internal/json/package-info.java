@NullMarked
package io.leasehold.internal.json;

import org.jspecify.annotations.NullMarked;
