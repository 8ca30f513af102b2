package example;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.state.LeaderState;
import java.util.concurrent.CountDownLatch;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Follows the manual of the release. Change it only together with an upgrade step in the changelog. */
@Configuration
@EnableScheduling
class Shop {
    record Order(long number, String text) {}

    @Bean
    @LeaderOnly("orders")
    PubSubListenerContainer orders(PubSubTemplate template, Journal journal) {
        return new PubSubListenerContainer(template, "orders", Order.class, order -> journal.add("message " + order));
    }

    @Bean
    @LeaderOnly("orders")
    LeaderStream events(Journal journal) {
        return reading -> {
            CountDownLatch stopped = new CountDownLatch(1);
            reading.<AutoCloseable>closeOnStop(stopped::countDown);
            String id = Integer.toString(reading.position().map(Integer::parseInt).orElse(0) + 1);
            reading.handle(id, () -> journal.add("event " + id));
            stopped.await();
        };
    }

    @Component
    static class OrderReader {
        private final Journal journal;
        private final LeaderState state;

        OrderReader(Journal journal, @Qualifier("orders") LeaderState state) {
            this.journal = journal;
            this.state = state;
        }

        @LeaderOnly("orders")
        @Scheduled(fixedDelay = 100)
        @Transactional
        void readOrders() {
            long last = state.get("last", Long.class).orElse(0L);
            if (last < 2) {
                journal.add("order " + (last + 1));
                state.commitValue("last", last + 1);
            }
        }
    }

    @Component
    static class FeedPoller {
        private final Journal journal;
        private final Partitions partitions;

        FeedPoller(Journal journal, Partitions partitions) {
            this.journal = journal;
            this.partitions = partitions;
        }

        @Scheduled(fixedDelay = 100)
        void pollAll() {
            partitions.forEach("feeds", partition -> {
                if (partition.state().get("position").isEmpty()) {
                    partition.state().commit("position", "1");
                    journal.add("feed " + partition.number());
                }
            });
        }
    }

    @Component
    static class Leadership {
        private final Journal journal;
        private final LeaderLease lease;

        Leadership(Journal journal, @Qualifier("orders") LeaderLease lease) {
            this.journal = journal;
            this.lease = lease;
        }

        @EventListener
        void acquired(LeadershipAcquired event) {
            journal.add("acquired " + event.name() + " " + lease.current().orElseThrow().epoch());
        }

        @EventListener
        void lost(LeadershipLost event) {
            journal.add("lost " + event.name() + " " + event.epoch());
        }
    }

    @Component
    static class Journal {
        private final JdbcClient jdbc;

        Journal(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        void add(String text) {
            jdbc.sql("insert into journal values (?)").params(text).update();
        }
    }
}
