package io.leasehold.spring.autoconfigure.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaderLease;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.spring.transaction.Database;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** HikariCP with {@code auto-commit=false} on PostgreSQL. */
@NullMarked
@Tag("servers")
class ManualCommitPoolTest {

    private final String url;
    private final JdbcTemplate admin;

    ManualCommitPoolTest() throws SQLException {
        url = Database.POSTGRESQL.create();
        admin = new JdbcTemplate(new DriverManagerDataSource(url));
    }

    @Test
    void aMissingSchemaIsCreated() {
        application()
                .withPropertyValues("lease.jdbc.table=ops.lease", "lease.jdbc.state-table=states.lease_state")
                .run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));

        assertThat(tables()).containsExactly("ops.lease", "states.lease_state");
    }

    @Test
    void aPoolsSchemaGetsTheOnlyTablesAndSurvivesARollback() {
        admin.execute("create schema app");

        inSchema().run(context -> {
            await().until(context.getBean(LeaderLease.class)::isHeld);
            assertSchemaSurvivesARollback(context.getBean(HikariDataSource.class));
        });

        assertThat(tables()).containsExactly("app.lease", "app.lease_state");
    }

    @Test
    void aLeaseInPublicStaysThereInARollingUpdate() {
        admin.execute("create schema app");

        application().run(old -> {
            LeaderLease leader = old.getBean(LeaderLease.class);
            await().until(leader::isHeld);
            leader.state().commit("last", "7");
            inSchema().run(updated -> {
                LeaderLease successor = updated.getBean(LeaderLease.class);
                assertThat(successor.isHeld()).isFalse();
                old.close();
                await().until(successor::isHeld);
                assertThat(successor.state().get("last")).contains("7");
                assertSchemaSurvivesARollback(updated.getBean(HikariDataSource.class));
            });
        });

        assertThat(tables()).containsExactly("public.lease", "public.lease_state");
    }

    @Test
    void aLeaseInPublicThatThePoolsSchemaHidesIsRefused() {
        admin.execute("create schema app");
        inSchema().run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));
        application()
                .withPropertyValues("lease.name=bills")
                .run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));

        inSchema().run(context -> assertThat(context).hasNotFailed());
        inSchema()
                .withPropertyValues("lease.name=bills")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("in the pool's schema and in public"));
    }

    @Test
    void aUserWhoMayNotReadTheServersSettingsKeepsItsSchema() {
        String user = "user_" + UUID.randomUUID().toString().replace("-", "");
        admin.execute("create user %s; create schema app authorization %1$s; revoke all on pg_settings from public"
                .formatted(user));

        inSchema()
                .withPropertyValues("spring.datasource.url=" + url.replaceFirst("user=\\w+", "user=" + user))
                .run(context -> {
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                    assertSchemaSurvivesARollback(context.getBean(HikariDataSource.class));
                });

        assertThat(admin.queryForList(
                        "select distinct tableowner from pg_tables where schemaname = 'app'", String.class))
                .containsExactly(user);
    }

    private ApplicationContextRunner inSchema() {
        return application()
                .withPropertyValues("spring.datasource.hikari.schema=app")
                .withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class));
    }

    private static void assertSchemaSurvivesARollback(HikariDataSource pool) throws SQLException {
        pool.getHikariPoolMXBean().softEvictConnections();
        try (Connection fresh = pool.getConnection()) {
            fresh.rollback();
            assertThat(fresh.getSchema()).isEqualTo("app");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "false, , false, true",
        "false, select 1, false, true",
        "false, , true, true",
        "true, , false, false",
        "false, select 1; COMMIT, false, false",
        "false, select 1, true, false"
    })
    void aPoolThatHasStartedIsRefusedIfARollbackUndoesItsSchema(
            boolean autoCommit, @Nullable String initSql, boolean isolates, boolean isUndone) throws SQLException {
        admin.execute("create schema app");
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(url);
            pool.setSchema("app");
            pool.setAutoCommit(autoCommit);
            pool.setConnectionInitSql(initSql);
            pool.setIsolateInternalQueries(isolates);
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                connection.rollback();
                assertThat(connection.getSchema()).isEqualTo(isUndone ? "public" : "app");
            }

            application().withBean(HikariDataSource.class, () -> pool).run(context -> {
                if (isUndone) {
                    assertThat(context).getFailure().hasStackTraceContaining("doesn't commit the schema");
                } else {
                    assertThat(context).hasNotFailed();
                }
            });
        }
    }

    @Test
    void aSchemaThatIsTheDriversDefaultIsUsed() {
        admin.execute("create schema app");
        application()
                .withPropertyValues(
                        "spring.datasource.hikari.schema=app", "spring.datasource.url=" + url + "&currentSchema=app")
                .run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));

        assertThat(tables()).containsExactly("app.lease", "app.lease_state");
    }

    @Test
    void theSearchPathChoosesBetweenTwoPairsOfTables() {
        admin.execute("create schema app");
        String searchPath = "spring.datasource.hikari.connection-init-sql=set search_path = %s; commit";
        for (String schema : List.of("app", "public")) {
            application().withPropertyValues(searchPath.formatted(schema)).run(context -> {
                LeaderLease leader = context.getBean(LeaderLease.class);
                await().until(leader::isHeld);
                leader.state().commit("schema", schema);
            });
        }

        application()
                .withPropertyValues(
                        "spring.datasource.hikari.schema=app",
                        searchPath.formatted("public, app"),
                        "lease.jdbc.initialize-schema=never")
                .run(context -> {
                    LeaderLease leader = context.getBean(LeaderLease.class);
                    await().until(leader::isHeld);
                    assertThat(leader.state().get("schema")).contains("public");
                });
    }

    static class ScopedPool {
        @Bean(defaultCandidate = false)
        @Scope(value = "step", proxyMode = ScopedProxyMode.TARGET_CLASS)
        HikariDataSource stepPool() {
            return new HikariDataSource();
        }
    }

    @Test
    void aPoolOutsideItsScopeDoesNotFailTheStart(@TempDir Path directory) {
        application()
                .withUserConfiguration(ScopedPool.class)
                .withPropertyValues("lease.store=file", "lease.file.create=true", "lease.file.path=" + directory)
                .run(context -> {
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    private List<String> tables() {
        return admin.query(
                "select schemaname || '.' || tablename from pg_tables where tablename in ('lease', 'lease_state') order by 1",
                (row, number) -> row.getString(1));
    }

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues(
                        "spring.datasource.url=" + url,
                        "spring.datasource.hikari.auto-commit=false",
                        "lease.name=orders",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always");
    }
}
