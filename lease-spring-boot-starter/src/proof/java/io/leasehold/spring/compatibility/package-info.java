/** Checks this build against recorded data, the jars of the release, and a program that follows its manual. */
@NullMarked
package io.leasehold.spring.compatibility;

import org.jspecify.annotations.NullMarked;
