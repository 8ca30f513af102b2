/** The examples of the manual, and the tests that keep its links and examples correct. They use only the public API. */
@NullMarked
package io.leasehold.spring.manual;

import org.jspecify.annotations.NullMarked;
