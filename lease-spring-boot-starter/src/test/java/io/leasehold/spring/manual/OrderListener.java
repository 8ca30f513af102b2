package io.leasehold.spring.manual;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import io.leasehold.spring.LeaderOnly;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.stereotype.Component;

@Component
class OrderListener {
    private final OrderService orders;

    OrderListener(OrderService orders) {
        this.orders = orders;
    }

    @Bean
    static PubSubInboundChannelAdapter orderAdapter(PubSubTemplate template) {
        var adapter = new PubSubInboundChannelAdapter(template, "orders");
        adapter.setPayloadType(String.class);
        adapter.setOutputChannelName("orderChannel");
        return adapter;
    }

    @LeaderOnly
    @ServiceActivator(inputChannel = "orderChannel")
    public void receive(String order) {
        orders.process(order);
    }
}
