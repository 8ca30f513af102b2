/** The application, as you would write it. The rest of the sample sends it messages and injects faults. */
@NullMarked
package io.leasehold.sample.app;

import org.jspecify.annotations.NullMarked;
