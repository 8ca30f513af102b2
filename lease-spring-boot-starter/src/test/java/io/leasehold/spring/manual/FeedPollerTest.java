package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The example of {@code forEach} with an executor. */
class FeedPollerTest {
    @Test
    void aFeedThatHangsTakesOneThreadAndBlocksNoOtherFeed() {
        CompletableFuture<String> slowFeed = new CompletableFuture<>();
        List<String> slowCalls = new CopyOnWriteArrayList<>();
        Feeds feeds = (feed, position) -> {
            if (feed == 0) {
                slowCalls.add(position);
                return slowFeed.join();
            }
            return Long.toString(Long.parseLong(position) + 1);
        };
        Applications.with("autoconfigure.task")
                .withPropertyValues("lease.store=none", "lease.leases.feeds.partitions=2")
                .withBean(Feeds.class, () -> feeds)
                .withUserConfiguration(FeedPoller.class)
                .run(context -> {
                    Partitions partitions = context.getBean(Partitions.class);
                    await().until(() -> partitions.held().size() == 2);
                    Partition fast = partitions.held().get(1);
                    try {
                        await().until(() -> {
                            context.getBean(FeedPoller.class).pollAll();
                            return !slowCalls.isEmpty()
                                    && Long.parseLong(
                                                    fast.state().get("position").orElse("0"))
                                            >= 3;
                        });
                        assertThat(slowCalls).containsExactly("0");
                    } finally {
                        slowFeed.complete("7");
                    }
                    await().until(() -> partitions.checkpoints(0).equals(Map.of("position", "7")));
                });
    }
}
