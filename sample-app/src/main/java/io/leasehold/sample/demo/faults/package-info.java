/** Makes file reads fail for the demo. Active only in the role {@code faulty-files}; not meant to be copied. */
@NullMarked
package io.leasehold.sample.demo.faults;

import org.jspecify.annotations.NullMarked;
