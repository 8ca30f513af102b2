package io.leasehold.spring.parity;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Step;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

/** What a {@link Body} works with. */
@NullMarked
record Shop(JdbcTemplate jdbc, Services services, ApplicationEventPublisher events, List<String> mails) {
    interface Service {
        void call(Step step) throws Exception;
    }

    static class Services {
        @LeaderOnly(onStandby = SKIP)
        @Transactional
        public void required(Step step) throws Exception {
            step.run();
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional(propagation = Propagation.NESTED)
        public void nested(Step step) throws Exception {
            step.run();
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void requiresNew(Step step) throws Exception {
            step.run();
        }

        @LeaderOnly(onStandby = SKIP)
        public void onlyLeader(Step step) throws Exception {
            step.run();
        }

        @Transactional
        public void onlyTransactional(Step step) throws Exception {
            step.run();
        }

        @TransactionalEventListener(fallbackExecution = true)
        public void afterCommit(Runnable event) {
            event.run();
        }
    }

    void insert(int number) {
        jdbc.update("insert into orders (number) values (?)", number);
    }

    /** The service rejects the first of 20 orders with a checked exception. */
    void storeEach(Service service) throws Exception {
        for (int i = 0; i < 20; i++) {
            int number = i;
            try {
                service.call(() -> {
                    if (number == 0) {
                        throw new IOException("Rejected");
                    }
                    insert(number);
                });
            } catch (IOException e) {
                mails.add("rejected");
            }
        }
    }
}
