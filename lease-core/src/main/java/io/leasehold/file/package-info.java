/**
 * Leases and their fenced states in directories of a shared file system. Start with
 * {@link io.leasehold.file.FileStores}.
 *
 * <p>A file system has no conditional write, so a leader confirms each renewal by reading. The package
 * {@link io.leasehold} explains why a leader keeps leading when those reads fail, and for how long.
 */
@NullMarked
package io.leasehold.file;

import org.jspecify.annotations.NullMarked;
