package io.leasehold.spring.manual;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
class FeedPoller {
    private final Partitions partitions;
    private final AsyncTaskExecutor executor;
    private final Feeds feeds;

    FeedPoller(Partitions partitions, @Qualifier("applicationTaskExecutor") AsyncTaskExecutor executor, Feeds feeds) {
        this.partitions = partitions;
        this.executor = executor;
        this.feeds = feeds;
    }

    @Scheduled(fixedDelay = 1000)
    void pollAll() {
        partitions.forEach("feeds", executor, this::poll);
    }

    private void poll(Partition partition) {
        String position = partition.state().get("position").orElse("0");
        partition.state().commit("position", feeds.readAfter(partition.number(), position));
    }
}
