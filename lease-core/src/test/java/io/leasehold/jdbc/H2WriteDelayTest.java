package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.Hazard;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** By default, H2 writes a commit to its file only after a delay. */
@NullMarked
class H2WriteDelayTest {
    private static final String SCHEMA = "runscript from 'classpath:io/leasehold/jdbc/schema-h2.sql'";

    private static JdbcDataSource database(Path file, String user) {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:" + file);
        source.setUser(user);
        return source;
    }

    private static JdbcStores stores(Path file, String user) {
        return new JdbcStores(
                database(file, user), new JdbcStores.Options("lease", "lease_state", Duration.ofMinutes(1), false));
    }

    /** A copy of the open file has what a kill would leave. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "An open database's file can't be copied")
    void anAcknowledgedCheckpointIsInTheFile(@TempDir Path directory) throws Exception {
        try (Connection open = database(directory.resolve("live"), "sa").getConnection();
                Statement statement = open.createStatement()) {
            statement.execute(SCHEMA);
            statement.execute("checkpoint");

            stores(directory.resolve("live"), "sa")
                    .state("orders")
                    .open(1, "a", "id")
                    .write(Map.of("last", "17"));
            Files.copy(directory.resolve("live.mv.db"), directory.resolve("killed.mv.db"));
        }

        assertThat(stores(directory.resolve("killed"), "sa").state("orders").snapshot())
                .containsEntry("last", "17");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DATABASE_TO_UPPER=false", "DATABASE_TO_LOWER=true", "OLD_INFORMATION_SCHEMA=true"})
    void aTermOpensWhateverTheCatalogsNamesAre(String setting, @TempDir Path directory) throws Exception {
        Path file = directory.resolve("live;" + setting);
        try (Connection open = database(file, "sa").getConnection();
                Statement statement = open.createStatement()) {
            statement.execute(SCHEMA);

            stores(file, "sa").state("orders").open(1, "a", "id").write(Map.of("last", "17"));

            assertThat(stores(file, "sa").state("orders").snapshot()).containsEntry("last", "17");
        }
    }

    @Test
    void theDelayIsAHazardForAUserWhoMayNotFlush(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("live");
        try (Connection open = database(file, "sa").getConnection();
                Statement statement = open.createStatement()) {
            statement.execute(SCHEMA);
            statement.execute("create user app password ''; grant all on lease_state to app");

            assertThat(Hazard.of(stores(file, "app").state("orders")))
                    .extracting(Hazard::kind)
                    .contains(Hazard.Kind.LOSES_IN_CRASH);

            statement.execute("alter user app admin true");
            assertThat(Hazard.of(stores(file, "app").state("orders")))
                    .extracting(Hazard::kind)
                    .containsExactly(Hazard.Kind.PRIVATE);
        }
    }
}
