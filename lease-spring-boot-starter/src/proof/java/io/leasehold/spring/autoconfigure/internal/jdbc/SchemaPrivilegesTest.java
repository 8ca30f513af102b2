package io.leasehold.spring.autoconfigure.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.spring.transaction.Database;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** {@code initialize-schema=always} with a user that may only read and write the rows. */
@Tag("servers")
@Tag("full")
class SchemaPrivilegesTest {
    @ParameterizedTest
    @EnumSource(Database.class)
    void existingTablesNeedNoFurtherPrivilege(Database database) throws SQLException {
        Site site = Site.on(database);

        site.application()
                .withPropertyValues("lease.leases.orders.holder-id=a", "lease.leases.feeds.partitions=2")
                .run(context -> {
                    LeaderLease lease = context.getBean(LeaderLease.class);
                    Partitions partitions = context.getBean(Partitions.class);
                    await().until(() -> lease.isHeld() && partitions.held().size() == 2);
                    lease.state().commit("last", "7");
                    partitions.held().get(1).state().commit("last", "8");
                });

        assertThat(site.owner()
                        .queryForList("select entries from lease_state", String.class)
                        .toString())
                .contains("\"7\"", "\"8\"");
    }

    @ParameterizedTest
    @EnumSource(Database.class)
    void outdatedOrMissingTablesNameThePropertyAndTheScripts(Database database) throws SQLException {
        Site site = Site.on(database);

        site.owner().execute("alter table lease drop column terms");
        site.application()
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll(
                                "lease.jdbc.initialize-schema is always", "migrate-1-to-2-<database>.sql"));

        site.owner().execute("drop table lease");
        site.application()
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("lease.jdbc.initialize-schema is always", "schema-<database>.sql"));
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "H2"})
    void theOwnerStillCreatesATableThatIsMissingAlone(Database database) throws SQLException {
        JdbcTemplate owner = Site.on(database).owner();
        owner.execute("drop table lease_state");

        Site.createTables(Objects.requireNonNull(owner.getDataSource()));

        assertThat(owner.queryForList("select * from lease_state")).isEmpty();
    }

    private record Site(JdbcTemplate owner, DataSource restricted) {
        static Site on(Database database) throws SQLException {
            boolean isH2 = database == Database.H2;
            String user = "app_" + UUID.randomUUID().toString().substring(0, 8);
            String url = isH2 ? "jdbc:h2:mem:" + user : database.create();
            DataSource own = new DriverManagerDataSource(isH2 ? url + ";DB_CLOSE_DELAY=-1" : url);
            createTables(own);
            JdbcTemplate owner = new JdbcTemplate(own);
            owner.execute("create user " + user + (isH2 ? " password ''" : ""));
            if (database == Database.POSTGRESQL) {
                owner.execute("revoke create on schema public from public");
            }
            owner.execute("grant select, insert, update on lease to " + user);
            owner.execute("grant select, insert, update on lease_state to " + user);
            return new Site(owner, new DriverManagerDataSource(url.replaceFirst("\\?user=\\w+", ""), user, ""));
        }

        static void createTables(DataSource owner) {
            new SchemaInitializer(owner, DatabaseInitializationMode.ALWAYS, new TableNames("lease", "lease_state"))
                    .initializeDatabase();
        }

        ApplicationContextRunner application() {
            return new ApplicationContextRunner()
                    .withBean(DataSource.class, () -> restricted)
                    .withConfiguration(StarterAutoConfigurations.all())
                    .withPropertyValues(
                            "lease.name=orders",
                            "lease.store=jdbc",
                            "lease.ttl=1h",
                            "lease.jdbc.initialize-schema=always");
        }
    }
}
