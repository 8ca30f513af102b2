package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.autoconfigure.CheckOutput;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.Replica;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** {@code --lease.check} names connections without a socket timeout, and keeps its exit code. */
@NullMarked
@Tag("servers")
@ExtendWith(OutputCaptureExtension.class)
class SocketTimeoutCheckTest {
    private final String embedded = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

    @ParameterizedTest
    @CsvSource({"POSTGRESQL, socketTimeout=20", "MARIADB, socketTimeout=20000", "MYSQL, socketTimeout=20000"})
    void theAdvisedSettingEndsTheWarning(Database database, String setting) throws SQLException {
        String url = database.create();

        assertThat(CheckOutput.of(runner(url)))
                .contains("warn  The connections of the DataSource 'dataSource' have no socket timeout")
                .contains("Add " + setting + " ", "longest statement", "exit 0");
        assertThat(CheckOutput.of(runner(url + "&" + setting)))
                .doesNotContain("socket timeout")
                .contains("exit 0");
        try (var connection = new DriverManagerDataSource(url + "&" + setting).getConnection()) {
            assertThat(connection.getNetworkTimeout()).isEqualTo(20_000);
        }
    }

    @Test
    void anOrdinaryStartLogsTheWarningWithoutWaitingForTheDatabase(CapturedOutput log) throws SQLException {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        DataSource slow = new DriverManagerDataSource(Database.POSTGRESQL.create()) {
            @Override
            public Connection getConnection() throws SQLException {
                started.join();
                return super.getConnection();
            }
        };
        try (Replica replica = Replica.start(MemoryStores.lease(), context -> {
            context.registerBean("shop", DataSource.class, () -> slow);
            context.registerBean("lazy", DataSource.class, () -> slow, bean -> bean.setLazyInit(true));
        })) {
            started.complete(true);

            await().untilAsserted(() -> assertThat(log).containsOnlyOnce("DataSource 'shop' have no socket timeout"));
            assertThat(replica.context().getBeanFactory().containsSingleton("lazy"))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"false, '', true", "false, &socketTimeout=20, false", "true, '', true", "true, &socketTimeout=20, false"
    })
    void aSecondPoolIsCheckedWithoutOpeningIt(boolean inUse, String setting, boolean warns, CapturedOutput log)
            throws SQLException {
        String url = Database.POSTGRESQL.create();
        try (HikariDataSource shop = new HikariDataSource();
                HikariDataSource archive = new HikariDataSource()) {
            shop.setJdbcUrl(url);
            shop.setMinimumIdle(0);
            archive.setJdbcUrl(url + setting);
            if (inUse) {
                archive.getConnection().close();
            }
            Replica.start(MemoryStores.lease(), context -> {
                        context.registerBean(
                                "archive", DataSource.class, () -> archive, bean -> bean.setDestroyMethodName(""));
                        context.registerBean("shop", DataSource.class, () -> shop, bean -> {
                            bean.setPrimary(true);
                            bean.setDestroyMethodName("");
                        });
                    })
                    .close();

            await().untilAsserted(() -> {
                assertThat(log).contains("DataSource 'shop' have no socket timeout");
                assertThat(log.getAll().contains("DataSource 'archive' have no"))
                        .isEqualTo(warns);
            });
            assertThat(archive.isRunning()).isEqualTo(inUse);
        }
    }

    @Test
    void aTimeoutAmongThePoolsPropertiesCounts() throws SQLException {
        assertThat(CheckOutput.of(runner(Database.POSTGRESQL.create())
                        .withPropertyValues("spring.datasource.hikari.data-source-properties.socketTimeout=20")))
                .doesNotContain("socket timeout")
                .contains("exit 0");
    }

    @Test
    void theApplicationsDatabaseIsCheckedIfTheLeaseIsElsewhere() throws SQLException {
        String url = Database.POSTGRESQL.create();

        assertThat(CheckOutput.of(runner(() -> new DriverManagerDataSource(url), embedded)))
                .containsOnlyOnce("no socket timeout")
                .contains("DataSource 'application'", "exit 0");
    }

    @Test
    void aPoolThatOnlyTheLeaseUsesGetsNoWarning() throws SQLException {
        String url = Database.POSTGRESQL.create();
        ApplicationContextRunner twoPools = runner(() -> new DriverManagerDataSource(url), url);

        assertThat(CheckOutput.of(twoPools))
                .containsOnlyOnce("no socket timeout")
                .contains("DataSource 'application'");
        assertThat(CheckOutput.of(twoPools.withBean(Reports.class))).contains("DataSource 'ofLease'");
    }

    record Reports(@Qualifier("ofLease") DataSource database) {}

    @Test
    void aTestWithItsStateInMemoryGetsNoWarning() throws SQLException {
        assertThat(CheckOutput.of(runner(Database.POSTGRESQL.create())
                        .withBean(TestDetection.MARK, Object.class)
                        .withPropertyValues("lease.store=none")))
                .doesNotContain("socket timeout")
                .contains("exit 0");
    }

    @Test
    void anEmbeddedOrUnusableDataSourceGetsNoWarning() {
        assertThat(CheckOutput.of(runner(() -> new DriverManagerDataSource(embedded), embedded)
                        .withBean("unusable", DataSource.class, () -> new DriverManagerDataSource("jdbc:none:"))))
                .doesNotContain("socket timeout")
                .contains("exit 0");
    }
}
