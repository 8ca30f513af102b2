package io.leasehold.spring.manual;

import org.jspecify.annotations.NullMarked;

@NullMarked
interface OrderStore {
    void save(Order order);
}
