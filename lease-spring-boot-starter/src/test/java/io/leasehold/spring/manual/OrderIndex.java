package io.leasehold.spring.manual;

interface OrderIndex {
    void add(long order);
}
