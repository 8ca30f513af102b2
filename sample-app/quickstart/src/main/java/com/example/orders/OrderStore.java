package com.example.orders;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

@Component
class OrderStore {
    private static final Logger LOG = LoggerFactory.getLogger(OrderStore.class);

    /** Put your work here. Pub/Sub can deliver an order twice, so use its number as a key. */
    void save(Order order) {
        LOG.info("Received order {}", order.number());
    }
}
