package io.leasehold.sample.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import javax.sql.DataSource;
import org.h2.tools.Server;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

@NullMarked
@Tag("slow")
class ClosedSessionsTest {
    @Test
    void thePoolDiscardsAConnectionWhoseSessionWasAborted() throws SQLException {
        Server server = Server.createTcpServer("-tcpPort", "0", "-ifNotExists").start();
        try {
            new ApplicationContextRunner()
                    .withInitializer(new ConfigDataApplicationContextInitializer())
                    .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                    .withPropertyValues("sample.database-port=" + server.getPort())
                    .run(context -> abortASession(context.getBean(HikariDataSource.class)));
        } finally {
            server.stop();
        }
    }

    private static void abortASession(DataSource pool) throws SQLException {
        try (Connection frozen = pool.getConnection()) {
            frozen.setAutoCommit(false);
            int session = JdbcClient.create(new SingleConnectionDataSource(frozen, true))
                    .sql("select session_id()")
                    .query(Integer.class)
                    .single();
            JdbcClient.create(pool)
                    .sql("select abort_session(?)")
                    .param(session)
                    .query(Boolean.class)
                    .single();

            assertThatThrownBy(frozen::commit).isInstanceOf(SQLNonTransientConnectionException.class);
            assertThat(frozen.isClosed()).as("the pool has evicted it").isTrue();
        }
    }
}
