package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.verify;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** Needs neither Pub/Sub nor the lease's directory. */
@SpringBootTest(properties = {"spring.cloud.gcp.core.enabled=false", "spring.cloud.gcp.pubsub.enabled=false"})
@LeaseTest
class OrdersApplicationTest {
    @MockitoBean
    PubSubTemplate template;

    @Test
    void onlyTheLeaderSubscribes(TestLease lease, @Autowired PubSubListenerContainer container) {
        assertThat(container.isRunning()).isFalse();

        lease.grant();
        assertThat(container.isRunning()).isTrue();
        verify(template).subscribe(eq("orders"), any());

        lease.revoke();
        assertThat(container.isRunning()).isFalse();
    }
}
