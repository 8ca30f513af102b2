package io.leasehold.sample.app;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.state.LeaderState;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionOperations;

/**
 * Reads this instance's share of some feeds. Each feed has a checkpoint of its own, which is committed in the same
 * transaction as the feed's entries.
 */
@Component
@Profile("feeds")
class FeedReader {
    private final Partitions feeds;
    private final JdbcClient jdbc;
    private final TransactionOperations transactions;
    private final String instance;

    FeedReader(
            Partitions feeds,
            JdbcClient jdbc,
            TransactionOperations transactions,
            @Value("${lease.holder-id:one}") String instance) {
        this.feeds = feeds;
        this.jdbc = jdbc;
        this.transactions = transactions;
        this.instance = instance;
    }

    @Scheduled(fixedDelay = 100)
    void readFeeds() {
        feeds.forEach("read", feed -> transactions.executeWithoutResult(status -> readNext(feed)));
    }

    private void readNext(Partition feed) {
        LeaderState state = feed.state();
        long next = state.get("last", Long.class).orElse(0L) + 1;
        jdbc.sql("insert into readings (feed, number, instance) values (?, ?, ?)")
                .params(feed.number(), next, instance)
                .update();
        state.commitValue("last", next);
    }
}
