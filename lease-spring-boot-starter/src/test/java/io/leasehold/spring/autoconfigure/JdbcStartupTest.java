package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** What the start says about an unsuitable data source. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class JdbcStartupTest {
    private static final String IN_MEMORY = "is H2 in the memory of this process";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(
                    "lease.name=orders", "lease.store=jdbc", "lease.ttl=1h", "lease.jdbc.initialize-schema=always");

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aPoolOfOneIsReported(int size, CapturedOutput log) {
        runner.withPropertyValues("spring.datasource.hikari.maximum-pool-size=" + size)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(log.getAll().contains("pool has a maximum size of 1"))
                            .isEqualTo(size == 1);
                });
    }

    @ParameterizedTest
    @CsvSource({"0, false", "2000, true", "7999, true", "8000, false"})
    void aLeakThresholdThatTheKeptConnectionExceedsIsReported(int threshold, boolean reported, CapturedOutput log) {
        runner.withPropertyValues(
                        "lease.renew-interval=5s", "spring.datasource.hikari.leak-detection-threshold=" + threshold)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(log.getAll().contains("leak-detection-threshold to 8000 or more"))
                            .isEqualTo(reported);
                });
    }

    @Test
    void theDefaultDatabaseInMemoryIsReported(CapturedOutput log) {
        runner.run(context -> await().untilAsserted(() -> assertThat(log).containsOnlyOnce(IN_MEMORY)));
    }

    @Test
    void aDatabaseInAFileIsNotReported(@TempDir Path directory, CapturedOutput log) {
        runner.withPropertyValues("spring.datasource.url=jdbc:h2:" + directory.resolve("orders"))
                .run(context -> context.getBean(LeaseStore.class).check());

        assertThat(log).contains("On H2").doesNotContain(IN_MEMORY);
    }

    @Test
    void aDatabaseWithoutASchemaScriptIsNamed() throws Exception {
        DataSource oracle = mock(DataSource.class, RETURNS_DEEP_STUBS);
        when(oracle.getConnection().getMetaData().getDatabaseProductName()).thenReturn("Oracle");

        runner.withBean(DataSource.class, () -> oracle)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("no script for the database Oracle"));
    }
}
