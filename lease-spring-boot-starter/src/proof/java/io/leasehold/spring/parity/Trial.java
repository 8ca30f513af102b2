package io.leasehold.spring.parity;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Step;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.ManualScheduler;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;

/** Starts an application, and lets it handle one scheduled time or one message. */
@NullMarked
record Trial(String url, Class<?> bean, Body body, boolean shutsDown) {
    record Outcome(List<Integer> rows, List<String> mails, List<String> exceptions) {}

    /** The guard recognizes the method by its name. */
    public interface MessageListener {
        void onMessage(Step message) throws Exception;
    }

    static class Job {
        @Autowired
        @SuppressWarnings("NullAway.Init")
        Step step;

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            step.run();
        }
    }

    static class TransactionalJob extends Job {
        @Override
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            step.run();
        }
    }

    static class Listener {
        @LeaderOnly
        @JmsListener(id = "orders", destination = "orders")
        public void receive(Step message) throws Exception {
            message.run();
        }
    }

    static class TransactionalListener extends Listener {
        @Override
        @Transactional
        @JmsListener(id = "orders", destination = "orders")
        public void receive(Step message) throws Exception {
            message.run();
        }
    }

    private static final class Container extends ListenerContainer {
        Container() {
            super("orders", new FakeContainer("orders"));
        }

        MessageListener guard(MessageListener listener) {
            return guarded(listener);
        }
    }

    boolean isListener() {
        return Listener.class.isAssignableFrom(bean);
    }

    boolean isTransactional() {
        return bean == TransactionalJob.class || bean == TransactionalListener.class;
    }

    Outcome run(boolean leasehold) throws Exception {
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        admin.execute("delete from orders");
        List<String> mails = new CopyOnWriteArrayList<>();
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        try (JobCluster cluster = new JobCluster()) {
            cluster.set(
                    "spring.datasource.url=" + url,
                    "spring.datasource.hikari.minimum-idle=0",
                    "lease.name=" + UUID.randomUUID(),
                    "lease.enabled=" + leasehold);
            AnnotationConfigApplicationContext context = cluster.prepare(bean, Shop.Services.class);
            context.registerBean(Step.class, () -> () -> work(context, mails, begun));
            Future<List<Throwable>> failures = start(context, leasehold);
            if (shutsDown) {
                begun.get();
                context.close();
            }
            List<String> exceptions = failures.get().stream()
                    .map(failure -> failure.getClass().getSimpleName())
                    .toList();
            return new Outcome(
                    admin.query("select number from orders order by number", (row, i) -> row.getInt(1)),
                    mails,
                    exceptions);
        }
    }

    /** A shutdown waits for the executor, as it does for Spring's scheduler and containers. */
    private Future<List<Throwable>> start(AnnotationConfigApplicationContext context, boolean leasehold) {
        ManualScheduler scheduler = new ManualScheduler(at("01 01:00"));
        Container container = new Container();
        context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
        if (isListener()) {
            context.registerBean(ListenerSource.class, () -> () -> Stream.of(container));
        }
        context.registerBean(ThreadPoolTaskExecutor.class);
        context.refresh();
        if (leasehold) {
            new JobCluster.Instance(context, scheduler).awaitLeading();
        }
        return context.getBean(ThreadPoolTaskExecutor.class).submit(() -> {
            if (!isListener()) {
                scheduler.runUntil(at("01 02:01"));
                return scheduler.failures();
            }
            MessageListener own = context.getBean(Listener.class)::receive;
            MessageListener listener = leasehold ? container.guard(own) : own;
            return Stream.ofNullable(catchThrowable(() -> listener.onMessage(context.getBean(Step.class))))
                    .toList();
        });
    }

    private void work(AnnotationConfigApplicationContext context, List<String> mails, CompletableFuture<Boolean> begun)
            throws Exception {
        Shop shop = new Shop(
                new JdbcTemplate(context.getBean(DataSource.class)),
                context.getBean(Shop.Services.class),
                context,
                mails);
        List<Lease> terms = context.getBeanProvider(LeaderLease.class).stream()
                .map(lease -> lease.current().orElseThrow())
                .toList();
        mails.add("begun");
        begun.complete(true);
        if (shutsDown) {
            await().until(() -> context.isClosed() && terms.stream().allMatch(Lease::isSurrendering));
        }
        body.work.acceptWithException(shop);
    }

    @Override
    public String toString() {
        return url.split(":", 3)[1] + " " + bean.getSimpleName() + " " + body + (shutsDown ? " in a shutdown" : "");
    }
}
