package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.file.LogCapture;
import io.leasehold.store.LeaseRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator cleans up member leases. No partition gets two workers, repeats an epoch or loses a checkpoint. */
@Tag("full")
class DeletedMemberLeasesTest {
    private final Path directory;

    DeletedMemberLeasesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest(name = "{0}, with their states: {1}")
    @CsvSource({"postgresql,false", "postgresql,true", "redis,false", "redis,true", "file,false"})
    void anInstanceJoinsAfterTheReleasedLeasesWereDeleted(String kind, boolean withStates) throws Exception {
        SharedStore.Editable store = store(kind);
        try (Deployment deployment = new Deployment(store, 12)) {
            replaceAllAndDelete(deployment, store, withStates);

            deployment.start(1);

            deployment.awaitBalance();
        }
    }

    /** An emptied directory looks like one that isn't mounted. */
    @Test
    void onFilesRunningInstancesReportDeletedStatesUntilTheyAreRestarted() throws Exception {
        SharedStore.Editable store = store("file");
        try (Deployment deployment = new Deployment(store, 12)) {
            replaceAllAndDelete(deployment, store, true);
            List<RunningInstance> running = List.copyOf(deployment.running());

            deployment.start(1);
            await().until(() -> running.stream()
                    .allMatch(instance -> instance.partitions().status().failure() != null));
            running.forEach(deployment::stop);

            deployment.awaitBalance();
        }
    }

    /** A lease whose state has outlived it can be claimed after a ttl. */
    @Test
    void anInstanceWithAShortTtlJoinsAfterTheReleasedLeasesWereDeleted() throws Exception {
        SharedStore.Editable store = store("postgresql");
        try (Deployment deployment = new Deployment(store, 12)) {
            replaceAllAndDelete(deployment, store, false);

            deployment.useShortTtl();
            deployment.start(1);

            deployment.awaitBalance();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgresql", "redis", "file"})
    void theRecordsAloneResumeTheWorkAfterATtl(String kind) throws Exception {
        SharedStore.Editable store = store(kind);
        try (Deployment deployment = new Deployment(store, 12);
                LogCapture log = new LogCapture(Partitions.class)) {
            deployment.start(2);
            deployment.awaitBalance();
            deployment.stopAll();

            for (int member = 0; deployment.storesOf(member).lease().read().epoch() > 0; member++) {
                store.deleteLease(Deployment.member(member));
                store.deleteState(Deployment.member(member));
            }
            deployment.useShortTtl();
            deployment.start(2);

            deployment.awaitBalance();
            assertThat(log.warnings()).anyMatch(warning -> warning.contains("The work waits for one ttl"));
        }
    }

    private static void replaceAllAndDelete(Deployment deployment, SharedStore.Editable store, boolean withStates)
            throws Exception {
        List<RunningInstance> replaced = deployment.start(3);
        deployment.awaitBalance();
        deployment.start(3);
        deployment.awaitBalance();
        replaced.forEach(deployment::stop);
        deployment.awaitBalance();
        for (int member : releasedLeases(deployment)) {
            store.deleteLease(Deployment.member(member));
            if (withStates) {
                store.deleteState(Deployment.member(member));
            }
        }
    }

    /** Includes the first lease, which a new instance reads first. */
    private static List<Integer> releasedLeases(Deployment deployment) {
        List<Integer> held = deployment.running().stream()
                .flatMap(instance -> instance.heldLeases().stream())
                .toList();
        List<Integer> released = IntStream.range(0, 6)
                .filter(member -> !held.contains(member))
                .boxed()
                .toList();
        assertThat(released).contains(0);
        await().until(() -> {
            for (int member : released) {
                LeaseRecord record = deployment.storesOf(member).lease().read().record();
                if (record == null || !record.released()) {
                    return false;
                }
            }
            return true;
        });
        return released;
    }

    private SharedStore.Editable store(String kind) throws Exception {
        return switch (kind) {
            case "file" -> SharedStore.InFiles.create(directory);
            case "redis" -> new SharedStore.InRedis();
            default -> new PostgresSchema();
        };
    }
}
