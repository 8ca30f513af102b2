package io.leasehold.spring.refresh;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.job.JobCluster.Work;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** The beans of {@link RefreshTest}. Their jobs run at 02:00. */
@NullMarked
final class RefreshedJobs {
    private static final String CRON = "0 0 2 * * *";

    private RefreshedJobs() {}

    abstract static class Job {
        @Autowired
        Work work;

        /** A call makes the scope create the bean. */
        public void use() {}

        public abstract void run() throws Exception;
    }

    static class Cron extends Job {
        @Override
        @LeaderOnly
        @Transactional
        @Scheduled(cron = CRON, zone = "UTC")
        public void run() throws Exception {
            work.run();
        }
    }

    static class CatchUp extends Job {
        @Override
        @LeaderOnly(catchUp = "6h")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Scheduled(cron = CRON, zone = "UTC")
        public void run() throws Exception {
            work.run();
        }
    }

    @RefreshScope
    static class ScopedCron extends Cron {}

    @ConfigurationProperties("report")
    static class BoundCron extends Cron {}

    @Scope("prototype")
    static class Prototype extends Cron {}

    @Scope("thread")
    static class PerThread extends Cron {}

    @Scope(value = "thread", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class ProxiedCatchUp extends CatchUp {}

    static class Poller extends Job {
        @Override
        @LeaderOnly
        @Scheduled(fixedDelayString = "P1D", initialDelayString = "PT2H")
        public void run() throws Exception {
            work.run();
        }
    }

    @RefreshScope
    @LeaderOnly
    static class AnnotatedClass extends Job {
        @Override
        @Scheduled(cron = CRON, zone = "UTC")
        public void run() throws Exception {
            work.run();
        }
    }

    /** The declared type has no job. */
    static class Hidden {
        @Bean
        @RefreshScope
        Job report() {
            return new Cron();
        }
    }

    static class HiddenAndLazy {
        @Bean
        @Lazy
        @RefreshScope
        Job report() {
            return new Cron();
        }
    }

    static class BoundByItsMethod {
        @Bean
        @ConfigurationProperties("report")
        Job report() {
            return new Cron();
        }
    }

    @RefreshScope
    static class ScopedStream implements LeaderStream {
        @Override
        public void read(Reading reading) {}
    }

    @RefreshScope
    static class OnEveryInstance extends Job {
        @Override
        @Scheduled(cron = CRON, zone = "UTC")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Unscheduled extends Job {
        @Override
        @LeaderOnly(onStandby = SKIP)
        public void run() throws Exception {
            work.run();
        }
    }

    @RefreshScope
    static class TaskBesideMethod extends Unscheduled {
        @Scheduled(cron = CRON, zone = "UTC")
        public void onEveryInstance() {}
    }

    @RefreshScope
    static class ScopedMethod extends Unscheduled {}

    @ConfigurationProperties("report")
    static class BoundMethod extends Unscheduled {}

    @ConfigurationProperties("report")
    static class BoundSettings {
        private int size = 1;

        public int getSize() {
            return size;
        }

        public void setSize(int size) {
            this.size = size;
        }
    }

    @RefreshScope
    static class Settings {
        @Value("${report.size:1}")
        int size;

        public int size() {
            return size;
        }
    }
}
