package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.atLeastOnce;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** After a restart of the context, partitions have open stores and their checkpoints. */
@Tag("slow")
class PartitionsRestartTest {
    private static final int POOL_SIZE = 3;

    @TempDir
    Path directory;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withBean(PatientStores.class)
            .withPropertyValues("lease.leases.feeds.partitions=2", "lease.ttl=1h", "lease.renew-interval=1s");

    private static Partitions awaitHeld(ApplicationContext context) {
        Partitions partitions = context.getBean(Partitions.class);
        await().until(() -> partitions.held().size() == 2);
        return partitions;
    }

    @Test
    void theyKeepTheirConnection() {
        runner.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.hikari.maximum-pool-size=" + POOL_SIZE,
                        "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1")
                .run(context -> {
                    awaitHeld(context);
                    context.restart();
                    awaitHeld(context);

                    HikariPool pool =
                            (HikariPool) context.getBean(HikariDataSource.class).getHikariPoolMXBean();
                    assertThat(canBorrow(pool, POOL_SIZE)).isFalse();
                });
    }

    private static boolean canBorrow(HikariPool pool, int connections) throws SQLException {
        if (connections == 0) {
            return true;
        }
        try (Connection unused = pool.getConnection(500)) {
            return canBorrow(pool, connections - 1);
        } catch (SQLTransientConnectionException e) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "none"})
    void theyUseNoStoreThatWasClosed(String kind) {
        RecordedStores stores = new RecordedStores(directory, new CopyOnWriteArrayList<>());
        runner.withPropertyValues("lease.store=" + kind)
                .withBean(LeaseStores.class, () -> stores)
                .run(context -> {
                    awaitHeld(context);
                    context.restart();
                    awaitHeld(context).check();

                    assertThat(stores.first())
                            .as("for each start, and for the check")
                            .hasSize(3);
                    verify(stores.first().get(0)).close();
                    verify(stores.first().get(1), never()).close();
                    verify(stores.first().get(2)).close();
                });
        stores.first().forEach(store -> verify(store, atLeastOnce()).close());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkpointsInMemoryStay(boolean withTestKit) {
        ApplicationContextRunner inMemory = withTestKit
                ? runner.withUserConfiguration(LeasesInMemory.class)
                : runner.withPropertyValues("lease.store=none");
        inMemory.run(context -> {
            awaitHeld(context).forEach("work", partition -> partition.state().commit("last", "17"));

            context.restart();

            assertThat(awaitHeld(context).checkpoints(0)).isEqualTo(Map.of("last", "17"));
        });
    }

    /** @param first the stores of the first member lease */
    private record RecordedStores(Path directory, List<LeaseStore> first) implements LeaseStores {
        private static final FileStores.Options CREATE = new FileStores.Options(true, false);

        @Override
        public LeaseStore leaseStore(LeaseSettings settings) {
            LeaseStore store = mock(
                    LeaseStore.class,
                    delegatesTo(FileStores.lease(directory.resolve(settings.name()), settings.name(), CREATE)));
            if (settings.name().equals("feeds-0")) {
                first.add(store);
            }
            return store;
        }

        @Override
        public StateStore stateStore(LeaseSettings settings) {
            return FileStores.state(directory.resolve(settings.name()).resolve("state"), settings.name(), CREATE);
        }
    }
}
