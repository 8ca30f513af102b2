/** The check of an application's set-up, which refuses the start if the set-up is unsafe. */
@NullMarked
package io.leasehold.spring.internal.setup;

import org.jspecify.annotations.NullMarked;
