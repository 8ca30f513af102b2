/**
 * Creates the stores that the properties name, with one package for each store. The auto-configurations pass in the
 * values of the properties. Not for applications: it can change in any release.
 */
@NullMarked
package io.leasehold.spring.autoconfigure.internal;

import org.jspecify.annotations.NullMarked;
