package io.leasehold.spring.manual;

interface OrderService {
    void process(String order);
}
