package io.leasehold.spring.metrics;

import io.leasehold.spring.internal.stream.StreamStatus;
import io.leasehold.spring.internal.stream.Streams;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Optional;

/** Defines the meters of a stream. The partition isn't a tag, because a lease can have thousands. */
final class StreamMeters {
    private StreamMeters() {}

    static Tags tags(StreamStatus stream) {
        return Tags.of("name", stream.lease(), "stream", stream.name());
    }

    static MeterGroup<StreamStatus> register(MeterRegistry registry, Streams streams, StreamStatus first) {
        MeterGroup<StreamStatus> meters =
                new MeterGroup<>(registry, tags(first), first, () -> find(streams, first.name()));
        meters.gauge("lease.stream.readings", "Running calls of the stream's read()", StreamStatus::readings);
        meters.gauge(
                "lease.stream.failing",
                "1 during the back-off after a failure and while an event hangs, else 0",
                stream -> stream.failure() == null ? 0 : 1);
        meters.duration(
                "lease.stream.silence",
                "Time since the last event or keep-alive; NaN if the stream doesn't run here",
                StreamStatus::silence);
        meters.counter("lease.stream.handled", "Events or batches that have committed", StreamStatus::handled);
        meters.counter("lease.stream.reconnects", "Calls of read() that ended during a term", StreamStatus::reconnects);
        meters.counter("lease.stream.failures", "Calls of read() that failed", StreamStatus::failures);
        meters.counter(
                "lease.stream.positions.forgotten",
                "Positions that the application has given up",
                StreamStatus::forgottenPositions);
        return meters;
    }

    private static Optional<StreamStatus> find(Streams streams, String name) {
        return streams.status().stream()
                .filter(stream -> stream.name().equals(name))
                .findFirst();
    }
}
