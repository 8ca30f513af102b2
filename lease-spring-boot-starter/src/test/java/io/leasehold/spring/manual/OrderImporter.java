package io.leasehold.spring.manual;

import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;

import io.leasehold.spring.LeaderOnly;
import org.jspecify.annotations.NullMarked;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@NullMarked
@Service
class OrderImporter {
    private final JdbcClient jdbc;

    OrderImporter(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @LeaderOnly(onStandby = THROW)
    @Transactional
    public void load(String region) {
        jdbc.sql("insert into imports (region) values (?)").param(region).update();
    }
}
