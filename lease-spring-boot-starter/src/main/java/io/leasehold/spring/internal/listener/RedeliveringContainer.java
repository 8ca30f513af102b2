package io.leasehold.spring.internal.listener;

/**
 * A listener container that knows whether a refused message reaches the next leader. RabbitMQ's container must not
 * implement this: its retries would handle the refused message again, although the broker has already requeued it.
 */
public interface RedeliveringContainer {
    boolean redelivers();
}
