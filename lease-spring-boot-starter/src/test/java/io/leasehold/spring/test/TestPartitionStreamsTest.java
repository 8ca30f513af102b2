package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderStream;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

@SpringBootTest(classes = TestPartitionStreamsTest.OneEvent.class, properties = "lease.leases.feeds.partitions=1")
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
@DirtiesContext
class TestPartitionStreamsTest {
    static class OneEvent implements LeaderStream {
        @Override
        public void read(Reading reading) throws InterruptedException {
            reading.handle("after " + reading.position().orElse("nothing"), () -> {});
            new CountDownLatch(1).await();
        }
    }

    @RepeatedTest(2)
    void everyTestBeginsWithNewReadingsAndWithoutPositions(@Autowired Partitions partitions) {
        await().until(() -> partitions.held().size() == 1);

        Map<String, String> checkpoints = await().until(() -> partitions.checkpoints(0), found -> !found.isEmpty());

        assertThat(checkpoints.values()).containsExactly("after nothing");
    }
}
