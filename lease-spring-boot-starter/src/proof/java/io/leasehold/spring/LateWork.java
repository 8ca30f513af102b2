package io.leasehold.spring;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.TestClock;
import java.time.Duration;
import org.springframework.context.ApplicationContext;

/** What a listener does after it was frozen past the deadline of its term. */
enum LateWork {
    CALL,
    COMMIT;

    void run(ApplicationContext context, TestClock clock) {
        Lease term = context.getBean(LeaderLease.class).current().orElseThrow();
        clock.advance(Duration.ofHours(2));
        if (this == CALL) {
            context.getBean(Service.class).book();
        } else {
            term.state().commit("booked", "true");
        }
    }

    static class Service {
        @LeaderOnly
        public void book() {}
    }
}
