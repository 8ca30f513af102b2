package io.leasehold.spring.support;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import org.springframework.context.ApplicationContext;

/** What a listener does after it was frozen past the deadline of its term. */
public enum LateWork {
    CALL,
    COMMIT,
    /** As a driver does whose connection the successor has closed. */
    FAIL,
    /** As an error handler inside the guard does. The listener returns. */
    HIDE_FAILURE;

    void run(ApplicationContext context, TestClock clock) {
        Lease term = context.getBean(LeaderLease.class).current().orElseThrow();
        clock.advance(Duration.ofHours(2));
        Service service = context.getBean(Service.class);
        switch (this) {
            case CALL -> service.book();
            case COMMIT -> term.state().commit("booked", "true");
            case FAIL -> throw new IllegalStateException("The connection is closed");
            case HIDE_FAILURE -> assertThatThrownBy(service::book).isInstanceOf(NotHolderException.class);
        }
    }

    static class Service {
        @LeaderOnly(onStandby = SKIP)
        public void book() {}

        @LeaderOnly(onStandby = SKIP)
        public void run(Runnable job) {
            job.run();
        }
    }
}
