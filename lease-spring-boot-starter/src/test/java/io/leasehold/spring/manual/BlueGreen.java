package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

@Component
class BlueGreen {
    private final LeaderLease lease;

    BlueGreen(LeaderLease lease, @Value("${app.live}") boolean live) {
        this.lease = lease;
        setLive(live);
    }

    final void setLive(boolean live) {
        lease.rest(live ? Duration.ZERO : Duration.ofDays(365));
    }
}
