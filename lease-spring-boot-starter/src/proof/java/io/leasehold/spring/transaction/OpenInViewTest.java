package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.context.request.ServletWebRequest;

/** Open-in-view keeps a request's connection without a transaction. */
@NullMarked
@Tag("full")
class OpenInViewTest {

    static class Job {
        @LeaderOnly
        @Scheduled(cron = "0 0 * * * *")
        public void run() throws Exception {
            work.run();
        }

        private final JobCluster.Work work;

        Job(JobCluster.Work work) {
            this.work = work;
        }
    }

    @Test
    void aRequestDoesNotWaitForARunningJobAndItsRunIsDeferred() throws Exception {
        try (JobCluster cluster = new JobCluster()) {
            JobCluster.Instance leader = cluster.lead("01 01:30", Job.class);
            LocalContainerEntityManagerFactoryBean jpa = new LocalContainerEntityManagerFactoryBean();
            jpa.setDataSource(leader.context().getBean(DataSource.class));
            jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            jpa.setPackagesToScan("none");
            jpa.afterPropertiesSet();
            FutureTask<Boolean> request = new FutureTask<>(() -> serve(
                    Objects.requireNonNull(jpa.getObject()), leader.context().getBean(Job.class)));
            List<Integer> begunAtEndOfRun = new CopyOnWriteArrayList<>();
            cluster.inEachRun(() -> {
                new Thread(request).start();
                await().until(request::isDone);
                begunAtEndOfRun.add(cluster.attempts().size());
            });

            leader.runUntil("01 02:00");

            assertThat(leader.scheduler().failures()).isEmpty();
            assertThat(request.get()).isTrue();
            await().untilAsserted(() -> assertThat(begunAtEndOfRun).containsExactly(1, 2));
            jpa.destroy();
        }
    }

    private static boolean serve(EntityManagerFactory factory, Job job) throws Exception {
        OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
        view.setEntityManagerFactory(factory);
        ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
        view.preHandle(request);
        SharedEntityManagerCreator.createSharedEntityManager(factory)
                .createNativeQuery("select 1")
                .getResultList();
        job.run();
        view.afterCompletion(request, null);
        return true;
    }
}
