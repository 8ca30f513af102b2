@NullMarked
package io.leasehold.s3;

import org.jspecify.annotations.NullMarked;
