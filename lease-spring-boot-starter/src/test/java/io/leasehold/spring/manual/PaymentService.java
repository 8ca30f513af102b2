package io.leasehold.spring.manual;

interface PaymentService {
    void book(String payment);
}
