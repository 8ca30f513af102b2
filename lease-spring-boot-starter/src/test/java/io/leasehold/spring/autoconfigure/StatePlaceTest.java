package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.autoconfigure.Service.NFS;
import static io.leasehold.spring.autoconfigure.Service.ON_KUBERNETES;
import static io.leasehold.spring.autoconfigure.Service.assertRefused;
import static io.leasehold.spring.autoconfigure.Service.assertResumes;
import static io.leasehold.spring.autoconfigure.Service.assertStarts;
import static io.leasehold.spring.autoconfigure.Service.commit;
import static io.leasehold.spring.autoconfigure.Service.root;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.autoconfigure.Service.Reader;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

/** The state follows the lease only where the checkpoints are safe, and never begins anew by accident. */
@NullMarked
@Tag("slow")
class StatePlaceTest {
    private static final String CONFIRMED = "lease.state.begin-empty=true";

    private final Path directory;

    StatePlaceTest(@TempDir Path directory) {
        this.directory = directory;
    }

    static class Job {
        private final LeaderState state;

        Job(LeaderState state) {
            this.state = state;
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional
        void run() {
            state.commit("last", "18");
        }
    }

    static class Handler {
        @LeaderOnly(onStandby = SKIP)
        @Transactional
        void handle() {}
    }

    private ApplicationContextRunner service(String... properties) {
        return Service.on(
                        NFS,
                        "lease.name=orders",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=jdbc:h2:" + directory.resolve("db"))
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withPropertyValues(properties);
    }

    private ApplicationContextRunner inFiles(String... properties) {
        return service("lease.file.path=" + directory.resolve("orders")).withPropertyValues(properties);
    }

    @Test
    void aNewStateOutsideTheDatabaseOfAJobIsRefused() {
        assertRefused(inFiles().withBean(Job.class), "Job.run", "Set lease.state.store to jdbc or mongodb");

        assertStarts(inFiles("lease.state.store=jdbc").withBean(Job.class));
    }

    @Test
    void aStateOutsideTheDatabaseStaysIfItWasChosenOrExists() {
        commit(inFiles("lease.state.store=file").withBean(Job.class));

        assertResumes(inFiles().withBean(Job.class));
    }

    @Test
    void aTransactionWithoutCheckpointsNeedsNoStateInItsDatabase() {
        assertStarts(inFiles().withBean(Handler.class).withBean(Reader.class));
    }

    @Test
    void aStateThatFollowsItsLeaseIntoTheDatabaseIsSafe() {
        assertStarts(service("lease.store=jdbc").withBean(Job.class));
    }

    @Test
    void checkpointsInMemoryAreRefusedOnlyInADeployment() {
        ApplicationContextRunner alone = service("lease.store=none");

        assertRefused(alone.withPropertyValues(ON_KUBERNETES).withBean(Reader.class), "would be in memory");
        assertStarts(alone.withPropertyValues(ON_KUBERNETES));
        assertStarts(alone.withPropertyValues(ON_KUBERNETES, "lease.leases.outbox.partitions=4"));
        assertStarts(alone.withBean(Job.class));
    }

    @Test
    void aSingleInstanceCreatesNoCheckpointsInItsContainer() {
        ApplicationContextRunner alone =
                Service.on(root("overlay overlay"), ON_KUBERNETES, "lease.store=none", "lease.file.path=" + directory);

        assertRefused(alone.withBean(Reader.class), "lost with this container");
        assertStarts(alone);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lease.store=jdbc",
                "lease.store=none lease.state.store=jdbc",
                "lease.leases.orders.partitions=2 lease.file.path=$DIR"
            })
    void aChangeThatLeavesCheckpointsInFilesBehindNeedsAConfirmation(String change) {
        commit(inFiles());
        ApplicationContextRunner changed =
                inFiles(change.replace("$DIR", directory.toString()).split(" (?=lease)"));

        assertRefused(changed, "has checkpoints in the state at " + directory, CONFIRMED);

        assertResumes(inFiles());
        assertStarts(changed.withPropertyValues(CONFIRMED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.store=none", "lease.file.path=$DIR/orders"})
    void aChangeThatLeavesCheckpointsInTheDatabaseBehindNeedsAConfirmation(String change) {
        commit(service("lease.store=jdbc"));
        ApplicationContextRunner changed =
                service(change.replace("$DIR", directory.toString())).withBean(Reader.class);

        assertRefused(changed, "has checkpoints in the state at jdbc:lease_state/orders");
        assertStarts(changed.withPropertyValues(CONFIRMED));
    }

    @Test
    void theConfirmationIsNeededOnlyForTheFirstTerm() {
        commit(inFiles());
        commit(inFiles("lease.store=jdbc", CONFIRMED));

        assertResumes(inFiles("lease.store=jdbc"));
    }

    @Test
    void aLeaseWithoutCheckpointsMovesWithoutAConfirmation() {
        inFiles().run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));

        assertStarts(inFiles("lease.store=jdbc"));
    }
}
