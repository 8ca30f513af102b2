/** Tests the file store on a Linux NFS server. These classes run in the guest that {@code src/nfs/run} boots. */
@NullMarked
package io.leasehold.nfs;

import org.jspecify.annotations.NullMarked;
