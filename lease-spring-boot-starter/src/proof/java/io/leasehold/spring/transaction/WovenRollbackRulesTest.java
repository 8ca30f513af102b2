package io.leasehold.spring.transaction;

import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.AdviceMode;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** With AspectJ, no proxy has the interceptor that knows a job's rollback rules. */
@NullMarked
class WovenRollbackRulesTest {
    @EnableScheduling
    @EnableTransactionManagement(mode = AdviceMode.ASPECTJ)
    static class Jobs {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void uncovered() throws IOException {}

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(rollbackFor = IOException.class)
        public void rollsBack() throws IOException {}
    }

    @Test
    void aWovenAspectCountsAsAnInterceptor() {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class))
                .withPropertyValues(
                        "lease.name=orders", "lease.ttl=1h", "lease.store=jdbc", "lease.jdbc.initialize-schema=always")
                .withUserConfiguration(Jobs.class);

        assertThat(problemsOf(runner)).singleElement().asString().contains("uncovered", "no rollback rule covers");
    }
}
