@NullMarked
package io.leasehold.internal.partition.member;

import org.jspecify.annotations.NullMarked;
