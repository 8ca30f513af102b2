package io.leasehold.spring.metrics;

import io.leasehold.spring.internal.work.MessageCounts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;

/** Defines the meters of a listener. */
final class ListenerMeters {
    private ListenerMeters() {}

    static MeterGroup<MessageCounts> register(MeterRegistry registry, Tags tags, MessageCounts counts) {
        MeterGroup<MessageCounts> meters = new MeterGroup<>(registry, tags, counts);
        meters.counter(
                "lease.messages.handled",
                "Messages or batches for which the listener returned normally",
                MessageCounts::handled);
        meters.counter(
                "lease.messages.failed", "Deliveries for which the listener threw an exception", MessageCounts::failed);
        return meters;
    }
}
