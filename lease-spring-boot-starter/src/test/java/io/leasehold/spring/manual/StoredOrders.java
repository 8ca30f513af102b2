package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Stores what the stream recipes read. The text has no unique key, so that a duplicate shows. */
record StoredOrders(JdbcClient jdbc) implements OrderService {
    /** Long, because the store's timeout is half of it. */
    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(20);

    /** Instances that share a new H2 database and a clock. */
    static ApplicationContextRunner instances() {
        TestClock clock = TestClock.running();
        return Applications.withDatabase("create table orders (id serial primary key, text varchar(100))")
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.renew-interval=" + RENEW_INTERVAL,
                        "lease.drain-timeout=20s",
                        "lease.retry-delay=20ms")
                .withBean(TestClock.class, () -> clock)
                .withBean(StoredOrders.class);
    }

    /** Moves the clock until the instance leads. On H2, a standby only polls. */
    static void awaitTakeover(ApplicationContext standby) {
        standby.getBean(TestClock.class).advanceUntilHeld(standby.getBean(LeaderLease.class));
    }

    static List<String> stored(ApplicationContext context) {
        return Applications.column(context, "select text from orders order by id", String.class);
    }

    @Override
    public void process(String order) {
        jdbc.sql("insert into orders (text) values (?)").param(order).update();
    }
}
