package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

/** The example of a stream, under {@code @LeaseTest}. */
@DirtiesContext
@SpringBootTest(classes = {OrderStream.class, OrderStreamTest.Shop.class})
@LeaseTest
@TestPropertySource(properties = {"lease.name=orders", "lease.ttl=1h"})
class OrderStreamTest {
    /** Each connection delivers the next order, and then stays silent. */
    static class Shop implements EventFeed, OrderService {
        private final List<String> processed = new CopyOnWriteArrayList<>();
        private final List<Connection> open = new CopyOnWriteArrayList<>();

        @Override
        public Connection openAfter(Optional<String> position) {
            int number = position.map(Integer::parseInt).orElse(0) + 1;
            Connection connection = new Connection() {
                private final Semaphore ready = new Semaphore(1);

                @Override
                public Event next() throws IOException {
                    ready.acquireUninterruptibly();
                    if (!open.contains(this)) {
                        throw new IOException("closed");
                    }
                    return new Event(Integer.toString(number), "order " + number);
                }

                @Override
                public void close() {
                    open.remove(this);
                    ready.release();
                }
            };
            open.add(connection);
            return connection;
        }

        @Override
        public void process(String order) {
            processed.add(order);
        }
    }

    @Test
    void eachTermContinuesAtThePositionOfTheLast(TestLease lease, @Autowired Shop shop) {
        assertThat(shop.open).isEmpty();

        lease.grant();
        await().until(() -> lease.stateStore().snapshot().equals(Map.of("stream.orderStream", "1")));
        lease.revoke();
        await().until(shop.open::isEmpty);
        lease.grant();

        await().until(() -> shop.processed.equals(List.of("order 1", "order 2")));
    }
}
