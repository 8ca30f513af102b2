package io.leasehold.spring.internal.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import java.nio.file.Path;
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

/** Deploys versions with different streams on one state. */
@NullMarked
@Tag("slow")
class RenamedStreamTest {
    private final String url = PartitionedApplication.newDatabase();
    private ApplicationContextRunner service = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withBean(DataSource.class, () -> new DriverManagerDataSource(url))
            .withBean(PatientStores.class)
            .withPropertyValues("spring.application.name=feed", "lease.ttl=1h", "lease.renew-interval=500ms");

    @BeforeEach
    void useFiles(@TempDir Path directory) {
        set("lease.file.path=" + directory, "lease.jdbc.initialize-schema=always");
    }

    private void set(String... properties) {
        service = service.withPropertyValues(properties);
    }

    private ApplicationContextRunner version(String... streams) {
        ApplicationContextRunner version = service;
        for (String name : streams) {
            version = version.withBean(name, FakeStream.class);
        }
        return version;
    }

    private static FakeStream stream(ApplicationContext context, String name) {
        return context.getBean(name, FakeStream.class);
    }

    private void commitPosition(String name) {
        version(name).run(context -> stream(context, name).reading(0).handle("41", () -> {}));
    }

    private void lead(String... streams) {
        version(streams).run(RenamedStreamTest::awaitWork);
    }

    private static void awaitWork(ApplicationContext context) {
        await().until(() -> context.getBeanProvider(LeaderLifecycle.class).stream()
                        .allMatch(lease -> lease.listeners().stage() == Stage.STARTED)
                && context.getBeanProvider(Partitions.class).stream()
                        .allMatch(all -> all.held().size() == all.status().total()));
    }

    private void assertRefused(String... streams) {
        version(streams)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining(
                                "stream [orders], whose bean is gone, and none for the new stream [sales]")
                        .hasStackTraceContaining("@Component(\"orders\")"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "jdbc", "none"})
    void aRenamedBeanIsRefusedAndItsOldNameKeepsThePosition(String store) {
        set("lease.store=" + store);
        commitPosition("orders");

        assertRefused("sales");

        version("orders")
                .run(context -> assertThat(stream(context, "orders").reading(0).position())
                        .contains("41"));
    }

    @Test
    void aRollingUpdateStopsWhileTheOldVersionGoesOn() {
        version("orders").run(old -> {
            stream(old, "orders").reading(0).handle("41", () -> {});

            assertRefused("sales");

            stream(old, "orders").reading(0).handle("42", () -> {});
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "jdbc"})
    void thePositionOfAnyPartitionCounts(String store) {
        set("lease.store=" + store, "lease.leases.feed.partitions=2");
        version("orders").run(context -> {
            stream(context, "orders").reading(0).keepAlive();
            stream(context, "orders").reading(1).handle("41", () -> {});
            await().ignoreExceptions()
                    .until(() -> context.getBean(Partitions.class).checkpoints(0), Map::isEmpty);
        });

        assertRefused("sales");

        lead();
        lead("sales");
    }

    @Test
    void aStreamBeginsAnewAfterAVersionWithNeitherAndCanBeRolledBack() {
        commitPosition("orders");
        lead();

        commitPosition("sales");

        lead("orders");
    }

    @Test
    void aPositionThatWasCopiedToTheNewNameIsUsed() {
        version("orders").run(context -> {
            stream(context, "orders").reading(0).handle("41", () -> {});
            context.getBean(LeaderLease.class).state().commit("stream.sales", "41");
        });

        version("sales")
                .run(context -> assertThat(stream(context, "sales").reading(0).position())
                        .contains("41"));
    }

    @Test
    void aStreamWithoutAPositionCanBeRenamedAndRolledBack() {
        lead("mqtt");
        commitPosition("orders");

        lead("mqtt");
    }

    @Test
    void versionsWithAndWithoutAnAddedStreamCanAlternate() {
        commitPosition("orders");
        version("orders", "sales")
                .run(context -> stream(context, "sales").reading(0).handle("7", () -> {}));

        lead("orders");
        lead("orders", "sales");
        lead("sales");
    }

    @Test
    void aStateWithoutTheRecordIsAccepted() {
        version().run(context -> {
            awaitWork(context);
            context.getBean(LeaderLease.class).state().commit("stream.orders", "41");
            assertThat(context.getBean(StateStore.class).snapshot()).containsOnlyKeys("stream.orders");
        });

        lead("mqtt");
    }

    @Test
    void aStreamThatMovesToAnotherLeaseIsNotGone() {
        set("lease.leases.a.listeners=orders", "lease.leases.b.ttl=1h");
        commitPosition("orders");

        set("lease.leases.a.listeners=sales", "lease.leases.b.listeners=orders");
        lead("orders", "sales");
    }

    @Test
    void anInstanceThatNeverLeadsAndATestMayHaveOtherStreams() {
        commitPosition("orders");

        version("sales")
                .withPropertyValues("lease.candidate=false")
                .run(context -> assertThat(context).hasNotFailed());
        version("sales").withBean(TestDetection.MARK, Object.class).run(RenamedStreamTest::awaitWork);
    }

    @Test
    void aTermWithTheSameStreamsWritesNothing() {
        lead("orders");

        version("orders").run(context -> {
            awaitWork(context);
            assertThat(context.getBean(StateStore.class).snapshot())
                    .isEqualTo(Map.of("@leasehold/stream/orders", "present"));
            assertThat(context.getBean(LeaderLease.class).counts().commits().values())
                    .allMatch(count -> count == 0);
        });
    }
}
