package io.leasehold.spring.internal.job;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Jobs that are due at 02:00 each day, if their instance starts at midnight. */
@NullMarked
final class NightlyJobs {

    static final String NAME = "job.run";
    static final String ALL = "io.leasehold.spring.internal.job.NightlyJobs#all";

    private NightlyJobs() {}

    static List<Class<?>> all() {
        return List.of(Cron.class, CaughtUpCron.class, Rate.class, CaughtUpRate.class);
    }

    static class Cron extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    static class CaughtUpCron extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Rate extends WithWork {
        @LeaderOnly
        @Scheduled(fixedRateString = "24h", initialDelayString = "2h")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    static class CaughtUpRate extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(fixedRateString = "24h", initialDelayString = "2h")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Overlapping extends WithWork {
        @LeaderOnly(allowOverlap = true)
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    static class Twice extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(cron = "0 0 3 * * *")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    static class Once extends WithWork {
        @LeaderOnly
        @Scheduled(initialDelayString = "2h")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    static class Queued extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Async
        public void run() throws Exception {
            work.run();
        }
    }

    /** Keeps the asynchronous calls until a test runs them. */
    @EnableAsync
    static class BusyExecutor {
        final List<Runnable> queue = new CopyOnWriteArrayList<>();

        @Bean
        Executor taskExecutor() {
            return queue::add;
        }

        void runAll() {
            while (!queue.isEmpty()) {
                queue.remove(0).run();
            }
        }
    }
}
