package io.leasehold.spring.manual;

import java.io.File;
import org.jspecify.annotations.NullMarked;
import org.springframework.transaction.annotation.Transactional;

/** The manual's name for the service that stores a file's rows. */
@NullMarked
class OrderImport {
    private final OrderService orders;

    OrderImport(OrderService orders) {
        this.orders = orders;
    }

    @Transactional
    public void store(File file) {
        orders.process(file.getName());
    }
}
