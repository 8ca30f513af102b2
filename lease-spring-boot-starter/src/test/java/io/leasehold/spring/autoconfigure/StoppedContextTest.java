package io.leasehold.spring.autoconfigure;

import com.zaxxer.hikari.HikariDataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** On H2. The pool is the application's, so only borrowed connections count. */
class StoppedContextTest extends StoppedContextContract {
    @Override
    ApplicationContextRunner withStore(ApplicationContextRunner runner) {
        return runner.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always");
    }

    @Override
    long connections(ApplicationContext context) {
        return context.getBean(HikariDataSource.class).getHikariPoolMXBean().getActiveConnections();
    }
}
