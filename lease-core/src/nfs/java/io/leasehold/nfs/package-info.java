/**
 * Tests the file store on a Linux NFS server. These classes run in the guest that {@code src/nfs/run} boots.
 *
 * <p>The guest is Linux 6.1 in QEMU, with the kernel's NFS server on ext4. Two clients each have their own network
 * namespace, mount, caches and Java process. The ttl is 30 s, the renew interval 2 s, and the drain timeout 5 s. The
 * script downloads a kernel and the NFS tools into {@code lease-core/target/nfs}, and writes {@code guest.log} there.
 * {@code -Dleasehold.nfs.versions=3} or {@code 4.1} selects one version, and {@code 3-stalled} selects
 * {@code RenameGaps}.
 *
 * <p>A few rounds on one emulated CPU don't find rare races, and their times don't predict those of real hardware. The
 * server and the clients share one kernel and one clock. The server's restart keeps its page cache, and its grace
 * period is only 10 s. The relay stalls only NFS 3, although NFS 4.1 also renames twice. Stale handles are provoked
 * only on NFS 3, because an NFS 4.1 server keeps an open file.
 */
@NullMarked
package io.leasehold.nfs;

import org.jspecify.annotations.NullMarked;
