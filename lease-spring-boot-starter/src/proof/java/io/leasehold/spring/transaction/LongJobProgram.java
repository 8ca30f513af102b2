package io.leasehold.spring.transaction;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/**
 * Two jobs, with and without a transaction, that each have one piece of work to do. The work goes on for longer than the drain
 * timeout and the ttl once the term begins to end. Each run is counted, and a finished one stores its epoch.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableScheduling
@Import(LongJobProgram.Jobs.class)
class LongJobProgram {
    /** The arguments are properties of Spring. */
    public static void main(String[] arguments) {
        new SpringApplicationBuilder(LongJobProgram.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
    }

    static class Jobs {
        private final LeaderLease lease;
        private final JdbcClient jdbc;

        Jobs(LeaderLease lease, JdbcClient jdbc) {
            this.lease = lease;
            this.jdbc = jdbc;
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 100)
        public void plain() throws InterruptedException {
            work("plain");
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 100)
        @Transactional
        public void transactional() throws InterruptedException {
            work("transactional");
        }

        private void work(String job) throws InterruptedException {
            Lease term = lease.current().orElseThrow();
            if (term.state().get(job).isPresent()) {
                return;
            }
            // A sequence also counts the runs that roll back.
            jdbc.sql("select nextval('long_job_runs')").query().singleValue();
            while (!term.isSurrendering()) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
            TimeUnit.MILLISECONDS.sleep(
                    lease.settings().ttl().multipliedBy(3).dividedBy(2).toMillis());
            jdbc.sql("insert into long_jobs (job, epoch) values (?, ?)")
                    .params(job, term.epoch())
                    .update();
            term.state().commit(job, "done");
        }
    }
}
