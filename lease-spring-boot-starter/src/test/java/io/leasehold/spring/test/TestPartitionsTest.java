package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partitions;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

@SpringBootTest(
        classes = SeveralTestLeasesTest.Application.class,
        properties = {
            "lease.leases.feeds.partitions=2",
            "lease.leases.order-feed.partitions=2",
            "lease.leases.priceFeed.partitions=2",
            "lease.leases[eu.feed].partitions=2"
        })
@LeaseTest
@TestPropertySource(properties = "lease.ttl=1h")
@DirtiesContext
class TestPartitionsTest {
    @RepeatedTest(2)
    void everyTestBeginsWithoutCheckpoints(@Autowired List<Partitions> all) {
        assertThat(all).hasSize(4).allSatisfy(TestPartitionsTest::assertEmptyAndCommit);
    }

    private static void assertEmptyAndCommit(Partitions partitions) {
        await().until(() -> partitions.held().size() == 2);
        partitions.forEach("work", partition -> {
            assertThat(partition.state().entries()).isEmpty();
            partition.state().commit("last", "1");
        });
    }
}
