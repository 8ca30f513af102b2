package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.spring.StarterAutoConfigurations;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** What the start says about an unsuitable data source. */
@ExtendWith(OutputCaptureExtension.class)
class JdbcStartupTest {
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

    @Test
    void aDatabaseWithoutASchemaScriptIsNamed() throws Exception {
        DataSource oracle = mock(DataSource.class, RETURNS_DEEP_STUBS);
        when(oracle.getConnection().getMetaData().getDatabaseProductName()).thenReturn("Oracle");

        runner.withBean(DataSource.class, () -> oracle)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("no script for the database Oracle"));
    }
}
