package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.memory.MemoryStores;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class NeverLeadTest {
    @Test
    void neitherAnotherRestNorTimeEndsIt() {
        ManualTime time = new ManualTime();
        try (LeaderLease lease =
                time.lease(LeaseSettings.builder("orders").build(), MemoryStores.lease(), MemoryStores.state())) {
            lease.neverLead();
            lease.start();
            lease.rest(Duration.ZERO);
            time.advance(Duration.ofDays(400));

            assertThat(lease.status().resting()).isPositive();
            assertThat(lease.isHeld()).isFalse();
        }
    }
}
