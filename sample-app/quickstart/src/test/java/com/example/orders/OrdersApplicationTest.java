package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.test.LeaseTest;
import io.leasehold.spring.test.TestLease;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.mockito.ArgumentCaptor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** Needs neither Pub/Sub nor the lease's directory. */
@SpringBootTest(properties = {"spring.cloud.gcp.core.enabled=false", "spring.cloud.gcp.pubsub.enabled=false"})
@LeaseTest
class OrdersApplicationTest {
    @MockitoBean
    PubSubTemplate template;

    @MockitoBean
    OrderStore store;

    @Test
    void onlyTheLeaderSubscribes(TestLease lease, @Autowired PubSubListenerContainer container) {
        assertThat(container.isRunning()).isFalse();

        lease.grant();
        assertThat(container.isRunning()).isTrue();
        verify(template).subscribe(eq("orders"), any());

        lease.revoke();
        assertThat(container.isRunning()).isFalse();
    }

    @Test
    void theLeaderStoresAnOrder(TestLease lease) {
        lease.grant();
        ArgumentCaptor<Consumer<BasicAcknowledgeablePubsubMessage>> receiver = ArgumentCaptor.captor();
        verify(template).subscribe(eq("orders"), receiver.capture());
        BasicAcknowledgeablePubsubMessage message = mock();
        ByteString data = ByteString.copyFromUtf8("{\"number\": 1}");
        when(message.getPubsubMessage())
                .thenReturn(PubsubMessage.newBuilder().setData(data).build());

        receiver.getValue().accept(message);

        verify(store).save(new Order(1));
        verify(message).ack();
    }
}
