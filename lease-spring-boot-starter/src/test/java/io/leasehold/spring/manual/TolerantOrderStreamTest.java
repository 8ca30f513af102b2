package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

/** The example of a stream that sets events aside, with a transactional service. */
class TolerantOrderStreamTest {
    private static final List<String> ORDERS = List.of("tea", "far too long", "milk");

    static class Orders implements OrderService {
        private final JdbcClient jdbc;
        private final AtomicBoolean busy = new AtomicBoolean(true);

        Orders(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        @Override
        @Transactional
        public void process(String order) {
            if (order.equals("milk") && busy.getAndSet(false)) {
                throw new QueryTimeoutException("The database is busy");
            }
            jdbc.sql("insert into orders (text) values (?)").param(order).update();
        }
    }

    private static EventFeed.Connection openAfter(Optional<String> position) {
        return new EventFeed.Connection() {
            private final CountDownLatch closed = new CountDownLatch(1);
            private int last = position.map(Integer::parseInt).orElse(0);

            @Override
            public EventFeed.Event next() throws IOException {
                if (last == ORDERS.size()) {
                    await().forever().until(() -> closed.getCount() == 0);
                    throw new IOException("closed");
                }
                last++;
                return new EventFeed.Event(Integer.toString(last), ORDERS.get(last - 1));
            }

            @Override
            public void close() {
                closed.countDown();
            }
        };
    }

    @Test
    void aBadEventIsSetAsideAndAPassingFailureIsRetried() {
        Applications.withDatabase("create table orders (id serial primary key, text varchar(5));"
                        + " create table failed_events (id varchar(10) primary key, text varchar(100))")
                .withPropertyValues("lease.store=jdbc", "lease.jdbc.initialize-schema=always", "lease.retry-delay=20ms")
                .withBean(Orders.class)
                .withBean(EventFeed.class, () -> TolerantOrderStreamTest::openAfter)
                .withUserConfiguration(TolerantOrderStream.class)
                .run(leader -> {
                    await().until(() -> StoredOrders.stored(leader).equals(List.of("tea", "milk")));

                    assertThat(Applications.column(leader, "select text from failed_events", String.class))
                            .containsExactly("far too long");
                });
    }
}
