package io.leasehold.spring.metrics;

import io.leasehold.spring.internal.stream.StreamBean;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;

/** Defines the meters of a stream. The partition isn't a tag, because a lease can have thousands. */
final class StreamMeters {
    private StreamMeters() {}

    static MeterGroup<StreamBean> register(MeterRegistry registry, Tags tags, StreamBean bean) {
        MeterGroup<StreamBean> meters = new MeterGroup<>(registry, tags, bean);
        meters.gauge("lease.stream.readings", "Running calls of the stream's read()", StreamBean::readings);
        meters.gauge(
                "lease.stream.failing",
                "1 during the back-off after a failure and while an event hangs, else 0",
                stream -> stream.failure() == null ? 0 : 1);
        meters.duration(
                "lease.stream.silence",
                "Time since the last event or keep-alive; NaN if the stream doesn't run here",
                StreamBean::silence);
        meters.counter("lease.stream.handled", "Events or batches that have committed", StreamBean::handled);
        meters.counter("lease.stream.reconnects", "Calls of read() that ended during a term", StreamBean::reconnects);
        meters.counter("lease.stream.failures", "Calls of read() that failed", StreamBean::failures);
        meters.counter(
                "lease.stream.positions.forgotten",
                "Positions that the application has given up",
                StreamBean::forgottenPositions);
        return meters;
    }
}
