/** Removes one rule at a time from the source, and requires that a test notices. */
@NullMarked
package io.leasehold.mutants;

import org.jspecify.annotations.NullMarked;
