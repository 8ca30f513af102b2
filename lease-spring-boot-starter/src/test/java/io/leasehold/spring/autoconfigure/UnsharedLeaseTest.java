package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.autoconfigure.Service.NFS;
import static io.leasehold.spring.autoconfigure.Service.ON_KUBERNETES;
import static io.leasehold.spring.autoconfigure.Service.assertRefused;
import static io.leasehold.spring.autoconfigure.Service.assertResumes;
import static io.leasehold.spring.autoconfigure.Service.assertStarts;
import static io.leasehold.spring.autoconfigure.Service.commit;
import static io.leasehold.spring.autoconfigure.Service.root;
import static io.leasehold.spring.autoconfigure.Service.volume;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Mount;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.autoconfigure.Service.Reader;
import io.leasehold.spring.autoconfigure.internal.Host;
import io.leasehold.spring.internal.runtime.TestDetection;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.SpringProperties;

/** A lease that other instances can't see, or can't share safely, is refused. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class UnsharedLeaseTest {
    private static final String SINGLE_HOST = "lease.single-host=true";
    private static final Mount DISK = volume("ext4 /dev/sdb");

    private final Path directory;

    UnsharedLeaseTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private ApplicationContextRunner on(Mount mount, String... properties) {
        return Service.on(mount, "lease.file.path=" + directory.resolve("orders"))
                .withPropertyValues(properties);
    }

    /** The test's directory then lies outside the temporary one. */
    private ApplicationContextRunner onRootDisk(String... properties) {
        return on(root("ext4 /dev/sda1"), properties)
                .withSystemProperties("java.io.tmpdir=" + directory.resolve("tmp"));
    }

    @ParameterizedTest
    @CsvSource({"/, overlay overlay", "/, tmpfs tmpfs", "/pods/1/volumes/kubernetes.io~empty-dir/lease, ext4 /dev/sda1"
    })
    void aPrivateDirectoryIsRefusedOnlyInADeployment(String root, String type, CapturedOutput log) {
        Mount mount = new Mount(root, Path.of("/mnt"), type, "rw");

        assertRefused(on(mount, ON_KUBERNETES), "can't see it", "KUBERNETES_SERVICE_HOST is set", SINGLE_HOST);
        assertThat(directory).isEmptyDirectory();

        int logged = log.length();
        commit(on(mount, ON_KUBERNETES, SINGLE_HOST));
        assertThat(log.getAll().substring(logged)).doesNotContain("can't see it");
        assertResumes(on(mount));
        assertResumes(on(mount, ON_KUBERNETES, "lease.store=none").withBean(Reader.class));
        assertRefused(on(mount, ON_KUBERNETES), "can't see it");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "K_SERVICE=a",
                "CLOUD_RUN_JOB=a",
                "ECS_CONTAINER_METADATA_URI_V4=a",
                "DYNO=web.1",
                "spring.main.cloud-platform=kubernetes"
            })
    void otherPlatformsCountAsDeployments(String variable) {
        assertRefused(on(root("9p none"), variable), "is part of this container", "counts as deployed");
    }

    @Test
    void theFirstProcessOfAContainerCountsAsADeployment() {
        Host container = new Host(1, any -> root("overlay overlay"));

        assertRefused(Service.on(container, "lease.file.path=" + directory), "the JVM is process 1");
    }

    @Test
    void aShellInAContainerIsNoDeployment() {
        assertStarts(on(root("overlay overlay"), "DB_SERVICE_HOST=db", "DB_SERVICE_PORT=5432"));
    }

    @Test
    void aPrivateStateBesideASharedLeaseIsRefused() {
        Host host = new Host(1, path -> path.endsWith("private") ? root("overlay overlay") : NFS);

        assertRefused(
                Service.on(
                        host,
                        "lease.file.path=" + directory.resolve("orders"),
                        "lease.state.path=" + directory.resolve("private")),
                "private is part of this container");
    }

    @Test
    void anEmbeddedDatabaseIsRefusedOnlyInADeployment() {
        ApplicationContextRunner h2 = Service.on(
                        NFS, "lease.name=orders", "lease.store=jdbc", "lease.jdbc.initialize-schema=always")
                .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class));

        assertRefused(h2.withPropertyValues(ON_KUBERNETES), "embedded H2", SINGLE_HOST);
        assertStarts(h2.withPropertyValues(ON_KUBERNETES, SINGLE_HOST));
        assertStarts(h2);
    }

    @Test
    void theFirstLeaseIsNotCreatedOnAnUnmountedVolume() {
        assertRefused(onRootDisk(), "root file system", "Mount the volume. If all instances run here");
        assertRefused(onRootDisk("lease.file.path=" + directory), "root file system");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aServiceThatExistsOnTheRootDiskGetsFurtherLeases() {
        commit(onRootDisk(SINGLE_HOST));

        assertResumes(onRootDisk());
        assertStarts(onRootDisk(
                "lease.file.path=" + directory,
                "lease.leases.orders=",
                "lease.leases.reports=",
                "lease.leases.feeds.partitions=2"));
    }

    @Test
    void aDirectoryWithoutATermIsNoExistingLease() {
        assertStarts(onRootDisk("lease.candidate=false"));

        assertRefused(onRootDisk(), "root file system");
    }

    @Test
    void aLaterPodOfAStatefulSetJoinsALeaseOnADiskButCreatesNone() {
        assertRefused(on(DISK, ON_KUBERNETES, "HOSTNAME=orders-1"), "local disk of the pod orders-1");

        commit(on(DISK, ON_KUBERNETES, "HOSTNAME=orders-0"));

        assertResumes(on(DISK, ON_KUBERNETES, "HOSTNAME=orders-1"));
    }

    @ParameterizedTest
    @CsvSource({
        "nfs4 filer:/, orders-1",
        "ext4 /dev/sdb, orders-7d9f8-24567",
        "fuse.ceph-fuse ceph-fuse, orders-1",
        "ext4 /dev/sdb, ip-10-0-1-23",
        "fuse.grpcfuse grpcfuse, orders-0",
        "zfs tank, orders-0"
    })
    void otherPodsCreateTheirLease(String type, String pod) {
        commit(on(volume(type), ON_KUBERNETES, "HOSTNAME=" + pod));
    }

    @ParameterizedTest
    @CsvSource({"fuse.gcsfuse bucket, rw", "nfs4 filer:/, nocto"})
    void anExistingLeaseOnAnUnsafeMountIsRefusedButCanBeExported(String type, String options) {
        Mount unsafe = new Mount("/", Path.of("/mnt"), type, options);
        commit(on(NFS));

        assertRefused(on(unsafe, SINGLE_HOST), "lead");

        assertResumes(on(unsafe, "lease.store=none").withBean(Reader.class));
        assertThat(CheckOutput.of(on(unsafe, "lease.store=none"))).contains("exit 0");
    }

    @Test
    void aDeploymentKeepsALeaseOnAnUnknownFuseMountButCreatesNone() {
        Mount fuse = volume("fuse orders-bucket");

        assertRefused(on(fuse, ON_KUBERNETES), "unknown FUSE");
        commit(on(fuse));
        assertResumes(on(fuse, ON_KUBERNETES));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cifs //server/share", "fuse.glusterfs server:/volume"})
    void aMountThatLosesCommitsIsRefusedOnlyForCheckpoints(String type, CapturedOutput log) {
        assertStarts(on(volume(type)));
        assertThat(log).contains("can lose checkpoints");
        assertRefused(on(volume(type), "lease.state.store=file").withBean(Reader.class), "can lose checkpoints");

        // No bean shows that this application uses checkpoints, but its state then does.
        commit(on(volume(type)));
        assertRefused(on(volume(type)), "can lose checkpoints");
        assertResumes(on(volume(type), "lease.store=none").withBean(Reader.class));
    }

    @Test
    void partitionsOnAMountThatLosesCommitsAreRefusedOnceTheyHaveCheckpoints() {
        ApplicationContextRunner service =
                on(volume("cifs //server/share"), "lease.file.path=" + directory, "lease.leases.feeds.partitions=2");
        service.run(context ->
                await().until(() -> context.getBean(Partitions.class).held().size() == 2));

        service.run(context -> {
            Partitions partitions = context.getBean(Partitions.class);
            await().until(() -> partitions.held().size() == 2);
            partitions.forEach("work", partition -> partition.state().commit("last", "17"));
        });

        assertRefused(service, "can lose checkpoints");
    }

    @Test
    void aStateOnAnotherDoubtfulMountGetsAWarning(CapturedOutput log) {
        Host host = new Host(1, path -> path.endsWith("bucket") ? volume("fuse orders-bucket") : NFS);

        assertStarts(Service.on(
                host,
                "lease.file.path=" + directory.resolve("orders"),
                "lease.state.path=" + directory.resolve("bucket")));

        assertThat(log).contains("bucket is on an unknown FUSE");
    }

    @Test
    void aTestIsExempt() {
        commit(on(root("overlay overlay"), ON_KUBERNETES, "lease.listener=a")
                .withBean(TestDetection.MARK, Object.class, Object::new));
    }

    @Test
    void aTrainingRunIsExemptAndCreatesNoDirectory() {
        assertStarts(Service.on(NFS, "lease.store=none"));
        SpringProperties.setProperty("spring.context.exit", "onRefresh");
        try {
            // Spring has read the property at the first start, so this JVM doesn't exit.
            assertStarts(on(root("overlay overlay"), ON_KUBERNETES).withBean(Reader.class));
        } finally {
            SpringProperties.setProperty("spring.context.exit", null);
        }
        assertThat(directory).isEmptyDirectory();
    }
}
