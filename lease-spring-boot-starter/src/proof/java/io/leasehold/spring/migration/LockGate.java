package io.leasehold.spring.migration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import java.time.Duration;
import java.util.UUID;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.leader.event.DefaultLeaderEventPublisher;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

@Configuration(proxyBeanMethods = false)
class LockGate {
    private static final Duration WITHOUT_LOCK = Duration.ofDays(365);
    private static final Duration TIME_TO_STOP = Duration.ofSeconds(10);

    @Bean
    LockRegistryLeaderInitiator leaderInitiator(LockRegistry<?> locks, LeaderLease lease) {
        lease.rest(WITHOUT_LOCK);
        var candidate = new DefaultCandidate(UUID.randomUUID().toString(), "orders") {
            @Override
            public void onGranted(Context context) {
                lease.rest(TIME_TO_STOP);
            }

            @Override
            public void onRevoked(Context context) {
                lease.rest(WITHOUT_LOCK);
            }
        };
        var initiator = new LockRegistryLeaderInitiator(locks, candidate);
        // The initiator's events would start the role without the lease.
        initiator.setLeaderEventPublisher(new DefaultLeaderEventPublisher(event -> {}));
        // At shutdown, keep the lock until the work has stopped.
        initiator.setPhase(LeaderLifecycle.PHASE - 1);
        return initiator;
    }
}
