@NullMarked
package io.leasehold.spring.internal.leaderonly;

import org.jspecify.annotations.NullMarked;
