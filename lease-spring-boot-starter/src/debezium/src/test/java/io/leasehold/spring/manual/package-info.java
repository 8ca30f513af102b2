/** The manual's recipe for Debezium, and its test. */
@NullMarked
package io.leasehold.spring.manual;

import org.jspecify.annotations.NullMarked;
