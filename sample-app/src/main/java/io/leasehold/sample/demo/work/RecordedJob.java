package io.leasehold.sample.demo.work;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Records the beginning and the end of each of its runs. A run lasts for as long as the table {@code job_hold} has a row. It has
 * no transaction, so a run that is cut off stays visible.
 */
@Component
@Profile("demo-work")
public class RecordedJob {
    /** The time between two runs, in milliseconds. */
    public static final long DELAY_MS = 200;

    private static final long POLL_MS = 20;

    private final LeaderLease lease;
    private final JdbcClient jdbc;

    RecordedJob(LeaderLease lease, JdbcClient jdbc) {
        this.lease = lease;
        this.jdbc = jdbc;
    }

    @LeaderOnly
    @Scheduled(fixedDelay = DELAY_MS)
    void run() throws InterruptedException {
        Lease term = lease.current().orElseThrow();
        boolean isLong = isOnHold();
        long begun = nextStep();
        jdbc.sql("insert into job_runs (begun, epoch, is_long) values (?, ?, ?)")
                .params(begun, term.epoch(), isLong)
                .update();
        while (isLong && isOnHold()) {
            Thread.sleep(POLL_MS);
        }
        jdbc.sql("update job_runs set finished = ?, in_term = ? where begun = ?")
                .params(nextStep(), term.isHeld(), begun)
                .update();
    }

    private boolean isOnHold() {
        return jdbc.sql("select exists (select 1 from job_hold)")
                .query(Boolean.class)
                .single();
    }

    private long nextStep() {
        return jdbc.sql("select next value for job_steps").query(Long.class).single();
    }
}
