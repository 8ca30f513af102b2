/** Configures the file store. Not for applications: it can change in any release. */
@NullMarked
package io.leasehold.spring.autoconfigure.internal.file;

import org.jspecify.annotations.NullMarked;
