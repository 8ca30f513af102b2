package io.leasehold.spring.manual;

import com.zaxxer.hikari.HikariDataSource;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration(proxyBeanMethods = false)
class LeaseDatabase {
    @Bean(defaultCandidate = false)
    @ConfigurationProperties("app.lease-database")
    HikariDataSource leaseDataSource() {
        var dataSource = new HikariDataSource();
        dataSource.setMinimumIdle(2);
        dataSource.setMaximumPoolSize(5);
        return dataSource;
    }
}
