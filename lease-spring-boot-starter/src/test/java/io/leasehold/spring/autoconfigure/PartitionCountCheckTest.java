package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Deploys versions with different numbers of partitions on one state. */
@NullMarked
@Tag("slow")
class PartitionCountCheckTest {
    private static final String DECLARED = "lease.leases.feed.independent-partitions=true";

    private final String url = PartitionedApplication.newDatabase();
    private ApplicationContextRunner service = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withBean(DataSource.class, () -> new DriverManagerDataSource(url))
            .withBean(PatientStores.class)
            .withPropertyValues("lease.ttl=1h", "lease.renew-interval=500ms");

    @BeforeEach
    void useFiles(@TempDir Path directory) {
        service = service.withPropertyValues("lease.file.path=" + directory, "lease.jdbc.initialize-schema=always");
    }

    private ApplicationContextRunner version(int count, String... properties) {
        return service.withPropertyValues("lease.leases.feed.partitions=" + count)
                .withPropertyValues(properties);
    }

    private static List<Partition> awaitAll(ApplicationContext context) {
        Partitions partitions = context.getBean(Partitions.class);
        return await().until(
                        partitions::held,
                        held -> held.size() == partitions.status().total());
    }

    /** Repeats the commit if the partition is just moving to its record. */
    private static void commit(ApplicationContext context) {
        await().ignoreExceptions()
                .untilAsserted(() -> awaitAll(context).get(3).state().commit("last", "7"));
    }

    private static void assertCheckpoint(ApplicationContext context) {
        await().ignoreExceptions()
                .untilAsserted(() ->
                        assertThat(awaitAll(context).get(3).state().get("last")).contains("7"));
    }

    private void assertRefused(int count, int stored) {
        version(count)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("lease.leases.feed.partitions is " + count)
                        .hasStackTraceContaining("Set lease.leases.feed.partitions=" + stored)
                        .hasStackTraceContaining(DECLARED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "jdbc", "none"})
    void anotherNumberIsRefusedWhileCheckpointsExist(String store) {
        service = service.withPropertyValues("lease.store=" + store);
        version(4).run(PartitionCountCheckTest::commit);

        assertRefused(8, 4);
        assertRefused(2, 4);

        version(4).run(PartitionCountCheckTest::assertCheckpoint);
    }

    private static void commitAll(ApplicationContext context) {
        await().ignoreExceptions()
                .untilAsserted(() ->
                        awaitAll(context).forEach(partition -> partition.state().commit("last", "7")));
    }

    @Test
    void theCheckpointsOfAnEarlierLargerNumberDoNotBlockAConversion() {
        version(8).run(PartitionCountCheckTest::commitAll);
        version(4, DECLARED).run(PartitionCountCheckTest::commitAll);
        version(4).run(context -> {
            awaitAll(context);
            for (int partition = 0; partition < 4; partition++) {
                context.getBean(Partitions.class).replaceCheckpoints(partition, Map.of());
            }
        });

        version(6).run(context -> {
            assertThat(context).hasNotFailed();
            awaitAll(context);
        });
    }

    @Test
    void aRollingUpdateStopsWhileTheOldVersionGoesOn() {
        version(4).run(old -> {
            commit(old);

            assertRefused(8, 4);

            commit(old);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "jdbc"})
    void aDeclaredChangeAndItsRollbackStart(String store) {
        service = service.withPropertyValues("lease.store=" + store);
        version(4).run(PartitionCountCheckTest::commit);

        version(8, DECLARED).run(PartitionCountCheckTest::assertCheckpoint);
        version(4).run(PartitionCountCheckTest::assertCheckpoint);

        assertRefused(8, 4);
    }

    @Test
    void aDeclaredChangeCanBeRolledBackHalfway() {
        version(4).run(old -> {
            commit(old);
            version(8, DECLARED).run(updated -> {
                old.close();
                assertCheckpoint(updated);
                version(4).run(rolledBack -> {
                    updated.close();
                    assertCheckpoint(rolledBack);
                });
            });
        });
    }

    @Test
    void theNamesOfStreamsAreNoCheckpoints() {
        service = service.withBean("orders", FakeStream.class);
        version(4).run(context -> context.getBean(FakeStream.class).reading(3).keepAlive());

        version(8).run(PartitionCountCheckTest::awaitAll);
        version(4).run(PartitionCountCheckTest::awaitAll);
    }

    @Test
    void convertedCheckpointsBelongToTheNewNumber() {
        version(4).run(context -> {
            commit(context);
            context.getBean(Partitions.class).replaceCheckpoints(3, Map.of());
        });

        version(8).run(PartitionCountCheckTest::commit);

        version(8).run(PartitionCountCheckTest::assertCheckpoint);
        assertRefused(4, 8);
    }
}
