package io.leasehold.bench.start;

import io.leasehold.spring.LeaderOnly;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** The application that is measured. Its argument names the class of its only job. */
final class Application {
    /** Begins the line that has the milliseconds since the JVM's start, and the number of loaded classes. */
    static final String FIRST_RUN = "first-run ";

    private Application() {}

    public static void main(String[] args) throws ClassNotFoundException {
        SpringApplication.run(new Class<?>[] {Common.class, Class.forName(args[0])}, new String[0]);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class Common {}

    /** Reports its first run after a query, so that each variant has connected to the database. */
    abstract static class Job {
        private final AtomicBoolean reported = new AtomicBoolean();
        private final JdbcClient jdbc;

        Job(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        void work() {
            jdbc.sql("select 1").query().singleValue();
            if (reported.compareAndSet(false, true)) {
                System.out.println(
                        FIRST_RUN + ManagementFactory.getRuntimeMXBean().getUptime() + " "
                                + ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount());
            }
        }
    }

    static class UnlockedJob extends Job {
        UnlockedJob(JdbcClient jdbc) {
            super(jdbc);
        }

        @Scheduled(fixedDelay = 1000)
        @Transactional
        public void run() {
            work();
        }
    }

    @EnableSchedulerLock(defaultLockAtMostFor = "30s")
    static class ShedLockJob extends Job {
        ShedLockJob(JdbcClient jdbc) {
            super(jdbc);
        }

        @Bean
        static LockProvider lockProvider(DataSource dataSource) {
            return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                    .withJdbcTemplate(new JdbcTemplate(dataSource))
                    .usingDbTime()
                    .build());
        }

        @SchedulerLock(name = "job")
        @Scheduled(fixedDelay = 1000)
        @Transactional
        public void run() {
            work();
        }
    }

    static class LeaseholdJob extends Job {
        LeaseholdJob(JdbcClient jdbc) {
            super(jdbc);
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        @Transactional
        public void run() {
            work();
        }
    }
}
