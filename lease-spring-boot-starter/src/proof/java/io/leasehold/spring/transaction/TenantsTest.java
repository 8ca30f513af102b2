package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** The lease and the transactions share one data source, whose connections lead to several databases or schemas. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class TenantsTest {
    private static final String WARNING = "is not fenced, so its work can be done twice";
    private static final String ORDERS = "create table orders (number int primary key)";

    private final ThreadLocal<Boolean> ofTenant = ThreadLocal.withInitial(() -> false);

    private static String create(Database server) throws SQLException {
        return server == Database.H2 ? "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1" : server.create();
    }

    private DataSource routing(String home, DataSource tenant) {
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return ofTenant.get();
            }
        };
        routing.setTargetDataSources(Map.of(false, new DriverManagerDataSource(home), true, tenant));
        routing.initialize();
        return routing;
    }

    private static JdbcTemplate newTenant(Database server) throws SQLException {
        JdbcTemplate tenant = new JdbcTemplate(new DriverManagerDataSource(create(server)));
        tenant.execute(ORDERS);
        return tenant;
    }

    private static DataSource sourceOf(JdbcTemplate database) {
        return Objects.requireNonNull(database.getDataSource());
    }

    private static void createLeaseTables(JdbcTemplate database, Database server) {
        String script = "io/leasehold/jdbc/schema-" + server.name().toLowerCase(Locale.ROOT) + ".sql";
        new ResourceDatabasePopulator(new ClassPathResource(script)).execute(sourceOf(database));
    }

    private static List<Integer> orders(JdbcTemplate database) {
        return database.query("select number from orders order by number", (row, number) -> row.getInt(1));
    }

    private void withTenant(Database server, JdbcTemplate tenant, ThrowingConsumer<OrderApplication> test)
            throws SQLException {
        String home = create(server);
        lead(runner(home).withBean(DataSource.class, () -> routing(home, sourceOf(tenant))), test);
    }

    private void asTenant(Runnable work) {
        ofTenant.set(true);
        try {
            work.run();
        } finally {
            ofTenant.remove();
        }
    }

    private static void assertFencedAtHome(OrderApplication leader) {
        assertThatThrownBy(() -> leader.inTransaction(() -> {
                    leader.insert(9);
                    leader.takeOver();
                }))
                .isNotNull();
        assertThat(leader.orders()).isEmpty();
    }

    /** An application that migrates all its databases alike has the lease's tables in each of them. */
    @ParameterizedTest
    @CsvSource({
        "H2, H2, false",
        "POSTGRESQL, POSTGRESQL, false",
        "POSTGRESQL, POSTGRESQL, true",
        "MARIADB, MARIADB, false",
        "MARIADB, MARIADB, true",
        "MARIADB, MYSQL, false",
        "MYSQL, MYSQL, false",
        "POSTGRESQL, MARIADB, false",
        "MARIADB, POSTGRESQL, false"
    })
    void aTenantsTransactionsWorkWithoutAFenceAndWithAWarning(
            Database server, Database ofTenants, boolean hasLeaseTables, CapturedOutput log) throws Exception {
        JdbcTemplate tenant = newTenant(ofTenants);
        if (hasLeaseTables) {
            createLeaseTables(tenant, ofTenants);
        }
        withTenant(server, tenant, leader -> {
            asTenant(() -> {
                leader.inTransaction(() -> leader.insert(1));
                leader.store(2, () -> {});
            });

            assertThat(orders(tenant)).containsExactly(1, 2);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
            assertThat(log).containsOnlyOnce(WARNING).contains(NotFenced.OTHER_DATABASE.reason());
            assertThat(leader.health()).startsWith("partly fenced");
            assertThat(leader.context().getBean(LeaderLease.class).status().stateFailure())
                    .isNull();
            assertFencedAtHome(leader);
        });
    }

    @Test
    void aTenantsTransactionThatDemandsAFenceIsRefused() throws Exception {
        JdbcTemplate tenant = newTenant(Database.H2);
        withTenant(Database.H2, tenant, leader -> {
            assertThatThrownBy(() -> asTenant(() -> leader.store(1, leader.state()::fence)))
                    .hasMessageContaining("can't be fenced");
            assertThat(orders(tenant)).isEmpty();
        });
    }

    @Test
    void aTenantThatIsChosenWithinTheTransactionIsRecognized(CapturedOutput log) throws Exception {
        JdbcTemplate tenant = newTenant(Database.POSTGRESQL);
        String home = create(Database.POSTGRESQL);
        DataSource lazy = new LazyConnectionDataSourceProxy(routing(home, sourceOf(tenant)));
        lead(runner(home).withBean(DataSource.class, () -> lazy), leader -> {
            leader.inTransaction(() -> asTenant(() -> leader.insert(1)));

            assertThat(orders(tenant)).containsExactly(1);
            assertThat(log).containsOnlyOnce(WARNING);
            assertFencedAtHome(leader);
        });
    }

    @ParameterizedTest
    @CsvSource({"lease_state, false", "public.lease_state, true"})
    void aSchemaForEachTenantIsFencedIfTheStateTableNamesItsSchema(String table, boolean fenced, CapturedOutput log)
            throws Exception {
        lead(runner(create(Database.POSTGRESQL)).withPropertyValues("lease.jdbc.state-table=" + table), leader -> {
            leader.jdbc().execute("create schema tenant " + ORDERS);

            leader.inTransaction(() -> {
                leader.jdbc().execute("set local search_path = tenant");
                leader.insert(1);
                leader.state().commit("last", "1");
            });

            assertThat(leader.jdbc().queryForList("select number from tenant.orders", Integer.class))
                    .containsExactly(1);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            assertThat(log.getAll().contains(WARNING)).isEqualTo(!fenced);
        });
    }

    /** A former primary looks like this. Its rows would be lost, and their checkpoint would be kept. */
    @Test
    void aDatabaseWithACopyOfTheStateTakesNoRowsWithoutTheirCheckpoint() throws Exception {
        JdbcTemplate copy = newTenant(Database.POSTGRESQL);
        createLeaseTables(copy, Database.POSTGRESQL);
        copy.update("insert into lease_state values ('orders', 'jdbc:lease/orders', 'other', 7, 0, '{}')");
        withTenant(Database.POSTGRESQL, copy, leader -> {
            assertThatThrownBy(() -> asTenant(() -> leader.inTransaction(() -> leader.insert(1))))
                    .hasMessageContaining("a copy of the state");

            assertThat(orders(copy)).isEmpty();
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB"})
    void aStateTableThatIsGoneFailsTheTransaction(Database server) throws Exception {
        lead(runner(create(server)), leader -> {
            leader.store(1, () -> {});
            leader.jdbc().execute("alter table lease_state rename to away");

            assertThatThrownBy(() -> leader.store(2, () -> {})).hasStackTraceContaining("There is no table");

            assertThat(leader.orders()).containsExactly(1);
        });
    }
}
