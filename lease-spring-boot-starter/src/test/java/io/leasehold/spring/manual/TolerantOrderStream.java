package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.EventFeed.Event;
import java.io.IOException;
import java.util.List;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

@Component
class TolerantOrderStream implements LeaderStream {
    private final EventFeed feed;
    private final OrderService orders;
    private final JdbcClient jdbc;

    TolerantOrderStream(EventFeed feed, OrderService orders, JdbcClient jdbc) {
        this.feed = feed;
        this.orders = orders;
        this.jdbc = jdbc;
    }

    @Override
    public void read(Reading reading) throws IOException {
        var connection = reading.closeOnStop(feed.openAfter(reading.position()));
        while (true) {
            List<Event> events = List.of(connection.next()); // or a batch
            reading.handle(events, Event::id, event -> orders.process(event.text()), this::setAside);
        }
    }

    private void setAside(Event event, Exception failure) {
        if (!(failure instanceof DataIntegrityViolationException)) {
            throw new IllegalStateException("The event is read again", failure);
        }
        jdbc.sql("insert into failed_events (id, text) values (?, ?)")
                .params(event.id(), event.text())
                .update();
    }
}
