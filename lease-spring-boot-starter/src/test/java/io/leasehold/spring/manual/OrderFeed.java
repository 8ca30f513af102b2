package io.leasehold.spring.manual;

import java.util.List;

interface OrderFeed {
    /** The next orders with higher numbers, in ascending order. */
    List<Order> ordersAfter(long number);
}
