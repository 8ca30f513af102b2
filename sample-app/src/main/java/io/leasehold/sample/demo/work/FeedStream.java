package io.leasehold.sample.demo.work;

import io.leasehold.spring.LeaderStream;
import java.util.List;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Polls the view {@code feed}, and stores its numbered entries. The demo drops the view to take the feed down. */
@Component("feed")
@Profile("demo-work")
class FeedStream implements LeaderStream {
    private static final long POLL_MS = 250;

    private final JdbcClient jdbc;

    FeedStream(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @Override
    public void read(Reading reading) throws InterruptedException {
        while (true) {
            List<Long> entries = jdbc.sql("select number from feed where number > ? order by number limit 100")
                    .param(reading.position().map(Long::parseLong).orElse(0L))
                    .query((row, index) -> row.getLong(1))
                    .list();
            if (entries.isEmpty()) {
                reading.keepAlive();
                Thread.sleep(POLL_MS);
            } else {
                reading.handle(entries.get(entries.size() - 1).toString(), () -> entries.forEach(this::store));
            }
        }
    }

    private void store(long number) {
        jdbc.sql("insert into entries (number) values (?)").param(number).update();
    }
}
