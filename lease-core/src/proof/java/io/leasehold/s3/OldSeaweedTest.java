package io.leasehold.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.internal.Hazard;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** SeaweedFS 4.09 enforces conditions, but not atomically. */
@NullMarked
@Tag("full")
class OldSeaweedTest {
    /** A race is a matter of chance, so the test starts as many instances as a deployment might. */
    private static final int INSTANCES = 5;

    @Test
    void theProbeRefusesALeaseButLetsAStateOpen() {
        SeaweedServer server = SeaweedServer.start("seaweedfs-4.09");

        assertThatThrownBy(() -> {
                    for (int i = 0; i < INSTANCES; i++) {
                        Hazard.requireSafe(server.stores(Duration.ofMinutes(1)).lease("orders"));
                    }
                })
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("concurrent writes");
        assertThat(server.stores(Duration.ofMinutes(1))
                        .state("orders")
                        .open(1, "a", "id")
                        .entries())
                .isEmpty();
    }
}
