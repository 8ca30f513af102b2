/** A stream and a job that the demo disturbs. Active only with the profile {@code demo-work}; not meant to be copied. */
@NullMarked
package io.leasehold.sample.demo.work;

import org.jspecify.annotations.NullMarked;
