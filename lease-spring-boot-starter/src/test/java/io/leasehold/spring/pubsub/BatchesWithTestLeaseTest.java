package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.test.annotation.DirtiesContext;

@NullMarked
@DirtiesContext
@SpringBootTest(
        classes = {Replica.Application.class, BatchesWithTestLeaseTest.Shop.class},
        properties = "lease.name=orders",
        webEnvironment = SpringBootTest.WebEnvironment.NONE)
@LeaseTest
class BatchesWithTestLeaseTest {
    static class Shop {
        final MockPubSub pubSub = new MockPubSub();
        final List<String> saved = new CopyOnWriteArrayList<>();

        @Bean
        PubSubListenerContainer orders() {
            return PubSubListenerContainer.forBatches(pubSub.template, "orders", String.class, 100, saved::addAll);
        }
    }

    @Test
    void theContainerFollowsTheTestsLease(TestLease lease, @Autowired Shop shop) {
        assertThat(shop.pubSub.open()).isEmpty();

        lease.grant();
        shop.pubSub.deliver("orders", "tea");
        await().until(() -> shop.saved.contains("tea"));

        lease.revoke();
        assertThat(shop.pubSub.deliver("orders", "milk")).isEqualTo("nack");
    }
}
