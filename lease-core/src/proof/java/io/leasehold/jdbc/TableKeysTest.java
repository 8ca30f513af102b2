package io.leasehold.jdbc;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.state.StateSession;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tables that users have created themselves. */
@Tag("servers")
@Tag("full")
class TableKeysTest {
    private final String table = "lease_" + UUID.randomUUID().toString().substring(0, 8);
    private final String states = table + "_state";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            POSTGRESQL | alter table @ add primary key (name) deferrable
            POSTGRESQL | alter table @ add id serial primary key, add unique (name) include (epoch)
            POSTGRESQL | alter table @ add tenant int default 1, add primary key (tenant, name)
            POSTGRESQL | create unique index on @ (lower(name))
            MARIADB    | alter table @ add id int auto_increment primary key, add unique (name(100))
            MARIADB    | alter table @ add tenant int default 1, add primary key (tenant, name)
            MARIADB    | alter table @ add unique (name); alter table @ rename to @_t; create view @ as select * from @_t
            MYSQL_8    | create unique index k on @ ((lower(name)))
            MYSQL_8    | alter table @ change name NAME varchar(200) primary key
            H2_MEMORY  | create unique index on @ (name)
            """)
    void otherKeysWork(TestDatabase database, String change) throws Exception {
        createWithoutKeys(database);
        onBoth(database, change);
        assertWorks(database.pool(), 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void theLeastPrivilegesAreEnough(TestDatabase database) throws Exception {
        database.execute(database.statements(table, states));
        String grant = "grant select" + (database == TestDatabase.POSTGRESQL ? "" : " (%1$s)")
                + ", insert (%1$s), update (%1$s) on %2$s to " + table;
        database.execute(
                "create user " + table,
                grant.formatted("name, " + LeaseRow.columns(), table),
                grant.formatted("name, lease_id, holder, epoch, sequence, entries", states));
        try (HikariDataSource pool = database.newPool(config -> config.setUsername(table))) {
            assertWorks(pool, 1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void aTableWithoutItsKeyGetsNoRowUntilTheRemedyIsFollowed(TestDatabase database) throws Exception {
        createWithoutKeys(database);
        onBoth(database, "alter table @ add unique (name, epoch); create index @_i on @ (name)");
        JdbcStores stores = stores(database.pool());
        try (LeaseStore lease = stores.lease("orders")) {
            assertThatThrownBy(() -> lease.replace(lease.read(), claim("a", 1)))
                    .hasMessageEndingWith("alter table " + table + " add unique (name)");
        }
        assertThatThrownBy(() -> stores.state("orders").open(1, "a", "lease"))
                .hasMessageEndingWith("alter table " + states + " add unique (name)");

        onBoth(database, "alter table @ add unique (name)");
        assertWorks(database.pool(), 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB"})
    void withoutAKeyOneRowWorksAndTwoAreRefused(TestDatabase database) throws Exception {
        createWithoutKeys(database);
        onBoth(database, "alter table @ add constraint @_k unique (name)");
        assertWorks(database.pool(), 1);
        onBoth(database, "alter table @ drop constraint @_k");
        assertWorks(database.pool(), 2);

        onBoth(database, "insert into @ select * from @");

        JdbcStores stores = stores(database.pool());
        try (LeaseStore lease = stores.lease("orders")) {
            assertThatThrownBy(lease::read).hasMessageContaining("leave one row for each name");
        }
        assertThatThrownBy(stores.state("orders")::head).hasMessageContaining("leave one row for each name");
    }

    private void createWithoutKeys(TestDatabase database) throws Exception {
        for (String sql : database.statements(table, states)) {
            database.execute(sql.replace(" primary key", "").replace("unique (name, epoch)", "check (true)"));
        }
    }

    private void onBoth(TestDatabase database, String statements) throws Exception {
        for (String name : List.of(table, states)) {
            database.execute(statements.replace("@", name).split(";", -1));
        }
    }

    private JdbcStores stores(DataSource pool) {
        return new JdbcStores(pool, new JdbcStores.Options(table, states, TestDatabase.PATIENT.timeout(), false));
    }

    private void assertWorks(DataSource pool, int epoch) throws Exception {
        JdbcStores stores = stores(pool);
        try (LeaseStore lease = stores.lease("orders")) {
            lease.check();
            assertThat(lease.replace(lease.read(), claim("a", epoch))).isEqualTo(WriteOutcome.CONFIRMED);
        }
        stores.state("orders").check();
        StateSession session = stores.state("orders").open(epoch, "a", "lease");
        session.write(Map.of("orders", "1"));
        assertThat(stores.state("orders").snapshot()).containsEntry("orders", "1");
    }
}
