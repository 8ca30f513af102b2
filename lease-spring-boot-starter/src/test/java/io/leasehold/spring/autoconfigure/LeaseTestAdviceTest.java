package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.autoconfigure.ExistingTestsTest.Counter;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;

/** {@link LeaseTest} cures the errors that advise it. {@link ExistingTestsTest} provokes them. */
@NullMarked
@Tag("slow")
@SpringBootTest(
        classes = {ExistingTestsTest.Application.class, Counter.class},
        webEnvironment = WebEnvironment.NONE)
@ContextConfiguration(initializers = LeaseTestAdviceTest.ApplicationYml.class)
@LeaseTest
@DirtiesContext
class LeaseTestAdviceTest {
    static class ApplicationYml implements ApplicationContextInitializer<ConfigurableApplicationContext> {
        @Override
        public void initialize(ConfigurableApplicationContext context) {
            Map<String, Object> properties = Map.of(
                    "lease.enabled", "false",
                    "lease.name", "orders",
                    "lease.store", "jdbc",
                    "lease.state.store", "jdbc",
                    "lease.jdbc.initialize-schema", "always");
            context.getEnvironment().getPropertySources().addLast(new MapPropertySource("application", properties));
        }
    }

    @Test
    void theApplicationWorksWithoutItsDatabaseAndWithTheStarterDisabled(TestLease lease, @Autowired Counter counter) {
        lease.grant();

        counter.count();

        assertThat(lease.stateStore().snapshot()).containsEntry("count", "1");
    }

    @Nested
    @Import(ExistingTestsTest.Transactions.class)
    @ImportAutoConfiguration({DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class})
    class WithADatabase {
        @Test
        void aTestMayRemoveAllTables(TestLease lease, @Autowired Counter counter, @Autowired DataSource database) {
            lease.grant();
            new JdbcTemplate(database).execute("drop all objects");

            counter.count();

            assertThat(lease.stateStore().snapshot()).containsEntry("count", "1");
        }
    }
}
