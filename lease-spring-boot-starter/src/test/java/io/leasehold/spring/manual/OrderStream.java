package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderStream;
import java.io.IOException;
import org.springframework.stereotype.Component;

@Component
class OrderStream implements LeaderStream {
    private final EventFeed feed;
    private final OrderService orders;

    OrderStream(EventFeed feed, OrderService orders) {
        this.feed = feed;
        this.orders = orders;
    }

    @Override
    public void read(Reading reading) throws IOException {
        var connection = reading.closeOnStop(feed.openAfter(reading.position()));
        while (true) {
            var event = connection.next();
            reading.handle(event.id(), () -> orders.process(event.text()));
        }
    }
}
