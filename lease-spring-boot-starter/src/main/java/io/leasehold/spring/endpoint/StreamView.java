package io.leasehold.spring.endpoint;

import io.leasehold.spring.internal.stream.StreamBean;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stream on this instance. See {@link StreamBean}.
 *
 * @param silenceSeconds null if the stream doesn't run here
 */
record StreamView(
        String name,
        int readings,
        long handled,
        long reconnects,
        long failures,
        long forgottenPositions,
        @Nullable Long silenceSeconds,
        @Nullable String failure) {

    /** Selects the streams of one lease. */
    static List<StreamView> of(String lease, List<StreamBean> all) {
        return all.stream()
                .filter(stream -> stream.leaseName().equals(lease))
                .map(StreamView::of)
                .toList();
    }

    private static StreamView of(StreamBean stream) {
        Duration silence = stream.silence();
        return new StreamView(
                stream.name(),
                stream.readings(),
                stream.handled(),
                stream.reconnects(),
                stream.failures(),
                stream.forgottenPositions(),
                silence == null ? null : silence.toSeconds(),
                stream.failure());
    }
}
