/** Compares this build with the jars of earlier releases. */
@NullMarked
package io.leasehold.spring.compatibility;

import org.jspecify.annotations.NullMarked;
