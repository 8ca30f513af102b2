package io.leasehold.spring.manual;

import io.leasehold.LeaderLease;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

@Component
class PreferredRegion {
    PreferredRegion(LeaderLease lease, @Value("${app.region}") String region) {
        lease.letOthersGoFirst(!region.equals("eu-west"));
    }
}
