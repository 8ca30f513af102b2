package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file system on which two hosts can lead at once is known by its mount. */
class MountTest {
    private static final Path DIRECTORY = Path.of("/mnt/shared/orders");
    private static final String ROOT = "29 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw,errors=remount-ro";

    private static @Nullable Hazard flaw(String... mounts) {
        return Objects.requireNonNull(Mount.of(DIRECTORY, List.of(mounts))).hazard("It");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "50 29 0:45 / /mnt rw - fuse.s3fs s3fs rw,user_id=0",
                "50 29 0:45 / /mnt/shared rw,nosuid shared:7 master:2 - fuse mountpoint-s3 rw,user_id=0",
                "50 29 0:45 / /mnt/shared rw - fuse.gcsfuse orders-bucket rw",
                "50 29 0:45 / /mnt/shared rw - fuse blobfuse2 rw",
                "50 29 0:45 / /mnt/shared rw - nfs4 filer:/export rw,vers=4.2,hard,nocto,proto=tcp",
            })
    void anUnfitFileSystemIsKnown(String mount) {
        assertThat(Objects.requireNonNull(flaw(ROOT, mount)).kind()).isEqualTo(Hazard.Kind.UNSAFE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "50 29 0:45 / / rw - overlay overlay rw,lowerdir=/l,upperdir=/u",
                "50 29 0:45 / / rw - fuse.fuse-overlayfs fuse-overlayfs rw",
                "50 29 0:45 / /mnt/shared rw - tmpfs shm rw,size=65536k",
                "50 29 0:45 / /mnt/shared rw - ramfs none rw",
                "50 29 8:1 /pods/1/volumes/kubernetes.io~empty-dir/data /mnt/shared rw - ext4 /dev/sda1 rw",
            })
    void aDirectoryThatNoOtherContainerSeesIsDoubtful(String mount) {
        assertThat(Objects.requireNonNull(flaw(ROOT, mount)).kind()).isEqualTo(Hazard.Kind.PRIVATE);
        assertThat(Objects.requireNonNull(flaw(ROOT, mount)).problem()).contains("instances elsewhere");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "50 29 0:45 / /mnt/shared rw - nfs4 filer:/export rw,vers=4.2,hard,proto=tcp",
                "50 29 0:45 / /mnt/shared rw - nfs filer:/export rw,vers=3,soft,proto=tcp",
                "50 29 0:45 / /mnt/shared rw - ceph 10.0.0.1:/ rw",
                "50 29 0:45 / /mnt/share rw - fuse.s3fs s3fs rw",
                "50 29 0:45 / /mnt/shared/orders/below rw - fuse.s3fs s3fs rw",
                "50 29 8:2 / /mnt/shared rw - fuseblk /dev/sda2 rw",
                "50 29 0:45 / /mnt/shared rw - fuse.ceph-fuse ceph-fuse rw",
                "50 29 0:45 / /mnt/shared rw - zfs tank/shared rw",
                "no mount",
            })
    void noFlawIsReportedForOtherMounts(String mount) {
        assertThat(flaw(ROOT, mount)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"vers=3,softerr", "vers=4.1,softerr,softreval", "vers=4.2,soft,softreval"})
    void aMountThatAnswersFromItsCacheInAnOutageIsDoubtful(String options) {
        Hazard flaw = Objects.requireNonNull(flaw(ROOT, "50 29 0:45 / /mnt rw - nfs filer:/export rw," + options));
        assertThat(flaw.kind()).isEqualTo(Hazard.Kind.MINOR);
        assertThat(flaw.problem()).contains("softerr or softreval");
    }

    @Test
    void theInnermostAndNewestMountCounts() {
        String below = "50 29 0:45 / /mnt/shared rw - fuse.s3fs s3fs rw";
        String outer = "51 29 0:46 / /mnt rw - ext4 /dev/sdb1 rw";
        assertThat(flaw(ROOT, below, outer)).isNotNull();
        assertThat(flaw(ROOT, below, outer.replace(" /mnt ", " /mnt/shared "))).isNull();
    }

    @Test
    void aPlaceWithABlankIsFound() {
        Mount mount = Mount.of(Path.of("/a b/c"), List.of(ROOT, "50 29 0:45 / /a\\040b rw - tmpfs tmpfs rw"));
        assertThat(Objects.requireNonNull(mount).point()).isEqualTo(Path.of("/a b"));
    }
}
