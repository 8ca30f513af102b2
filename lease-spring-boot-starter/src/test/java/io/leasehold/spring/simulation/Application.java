package io.leasehold.spring.simulation;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.simulation.History.Attempt;
import io.leasehold.spring.simulation.Platform.Guarantee;
import io.leasehold.spring.simulation.Worker.Services;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionOperations;
import org.springframework.transaction.support.TransactionTemplate;

/** The beans of the simulated application. They are written as the manual advises, and pass all work to the {@link Worker}. */
final class Application {
    private static final String EACH_MINUTE = "0 * * * * *";

    private static final Class<?>[] STARTER = Stream.of(Configurations.getClasses(StarterAutoConfigurations.all()))
            .filter(type -> type.getSimpleName().matches("Lease(|Jdbc|Mongo|Transactions)AutoConfiguration"))
            .toArray(Class<?>[]::new);

    private Application() {}

    static void register(AnnotationConfigApplicationContext context, Scenario scenario) {
        context.register(PatientStores.class, Scheduling.class, Worker.class, Services.class);
        if (scenario.platform().guarantee() != Guarantee.NONE) {
            context.register(Transactions.class);
        }
        if (scenario.has(Choice.BYSTANDERS)) {
            context.register(BystanderWork.class);
        }
        if (scenario.has(Choice.ASYNC)) {
            context.register(Asynchronous.class);
        }
        if (scenario.has(Choice.RETRYABLE)) {
            context.register(Retries.class);
        }
        Map<String, String> properties = new HashMap<>(Map.of(
                "lease.detect-crashes", "false",
                "lease.leases.main.ttl", "30s",
                "spring.lifecycle.timeout-per-shutdown-phase", "5m"));
        for (Work work : scenario.works()) {
            String lease = "lease.leases." + work.lease();
            if (work.partition() >= 0) {
                properties.put(lease + ".partitions", Integer.toString(Work.PARTITIONS));
            } else if (work.choice() == Choice.LISTENER) {
                properties.put(lease + ".listeners", work.toString());
            } else {
                properties.put(lease + ".ttl", "30s");
            }
            if (work.partition() <= 0) {
                register(context, work);
            }
        }
        if (scenario.has(Choice.REFRESH)) {
            Refresh.register(context);
        }
        TestPropertyValues.of(properties).applyTo(context);
        context.register(STARTER);
    }

    private static void register(AnnotationConfigApplicationContext context, Work work) {
        Class<?> type = switch (work.choice()) {
            case STREAM, PARTITION_STREAM -> Feed.class;
            case FOR_EACH -> Outbox.class;
            case LISTENER -> Listener.class;
            case SECOND_LEASE -> OtherJob.class;
            default ->
                work.isCron()
                        ? (work.catchesUp() ? CaughtUpCron.class : Cron.class)
                        : (work.catchesUp() ? CaughtUpInterval.class : Interval.class);
        };
        RootBeanDefinition bean = new RootBeanDefinition(type);
        bean.addQualifier(new AutowireCandidateQualifier(Qualifier.class, work.lease()));
        bean.getPropertyValues().add("work", work).add("worker", new RuntimeBeanReference(Worker.class));
        context.registerBeanDefinition(work.choice().name() + (type == Listener.class ? "_BEAN" : ""), bean);
        if (type == Listener.class) {
            context.registerBean(ListenerSource.class, () -> {
                ListenerContainer container =
                        new Consumer(context.getBean(Instance.class), work, context.getBean(Listener.class)).container;
                return () -> Stream.of(container);
            });
        }
    }

    @EnableScheduling
    static class Scheduling {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    @EnableAsync(proxyTargetClass = true)
    static class Asynchronous {}

    @EnableResilientMethods(proxyTargetClass = true)
    static class Retries {}

    /** Each of the three has an effect only if the scenario enables it. */
    @Retention(RetentionPolicy.RUNTIME)
    @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
    @Retryable(maxRetries = 1, delay = 0)
    @interface Advised {}

    @SuppressWarnings("NullAway.Init")
    abstract static class WorkBean {
        Work work;
        Worker worker;

        public void setWork(Work work) {
            this.work = work;
        }

        public void setWorker(Worker worker) {
            this.worker = worker;
        }
    }

    abstract static class Job extends WorkBean {
        public abstract void run() throws Exception;

        void runJob() throws Exception {
            Instance instance = worker.instance();
            Refresh.readSettings(instance);
            AtomicInteger running = worker.runningCallsOf(work);
            if (running.incrementAndGet() > 1) {
                instance.world.history.violation("Safety: " + work + " overlaps itself on " + instance);
            }
            try {
                Optional<Instant> time = ScheduledTime.current();
                if (time.isPresent()) {
                    worker.perform(work, Operator.unitOf(time.get()));
                } else if (work.catchesUp()) {
                    // Any other job would rightly skip a time during this call.
                    instance.sleep(work, 2);
                }
            } finally {
                running.decrementAndGet();
            }
        }
    }

    static class Cron extends Job {
        @Override
        @LeaderOnly(Work.MAIN)
        @Scheduled(cron = EACH_MINUTE)
        @Advised
        public void run() throws Exception {
            runJob();
        }
    }

    static class CaughtUpCron extends Job {
        @Override
        @LeaderOnly(value = Work.MAIN, catchUp = "1h")
        @Scheduled(cron = EACH_MINUTE)
        @Advised
        @Async
        public void run() throws Exception {
            runJob();
        }
    }

    static class Interval extends Job {
        @Override
        @LeaderOnly(Work.MAIN)
        @Scheduled(fixedDelayString = Work.JOB_PERIOD + "s")
        @Advised
        public void run() throws Exception {
            runJob();
        }
    }

    static class CaughtUpInterval extends Job {
        @Override
        @LeaderOnly(value = Work.MAIN, catchUp = "1h")
        @Scheduled(fixedRateString = Work.JOB_PERIOD + "s", initialDelayString = Work.INITIAL_DELAY + "s")
        @Advised
        public void run() throws Exception {
            runJob();
        }
    }

    static class OtherJob extends Job {
        @Override
        @LeaderOnly(value = Work.OTHER, catchUp = "1h")
        @Scheduled(cron = EACH_MINUTE)
        @Advised
        public void run() throws Exception {
            runJob();
        }
    }

    static class Feed extends WorkBean implements LeaderStream {
        @Override
        public void read(Reading reading) throws IOException, InterruptedException {
            Work own = new Work(work.choice(), work.lease(), work.partition() < 0 ? -1 : reading.partition());
            World world = worker.instance().world;
            AtomicBoolean closed = new AtomicBoolean();
            reading.closeOnStop(() -> closed.set(true));
            while (true) {
                int last = reading.position().map(Integer::parseInt).orElse(0);
                world.acknowledge(own, last);
                BooleanSupplier broken = () -> closed.get() || world.sourceDown || worker.instance().sourceLost;
                worker.instance().await(own, () -> broken.getAsBoolean() || world.hasItem(last + 1));
                if (broken.getAsBoolean()) {
                    throw new IOException("No connection");
                }
                reading.handle(Integer.toString(last + 1), () -> worker.performSneakily(own, last + 1));
            }
        }
    }

    static class Outbox extends WorkBean {
        @Scheduled(fixedDelayString = "3s")
        public void sendAll() {
            Instance instance = worker.instance();
            TransactionOperations transactions =
                    instance.context.getBeanProvider(PlatformTransactionManager.class).stream()
                            .<TransactionOperations>map(TransactionTemplate::new)
                            .findAny()
                            .orElse(TransactionOperations.withoutTransaction());
            instance.partitions().forEach("work", partition -> {
                Work own = new Work(work.choice(), work.lease(), partition.number());
                int last = partition.state().get("last").map(Integer::parseInt).orElse(0);
                instance.world.acknowledge(own, last);
                if (instance.world.hasItem(last + 1)) {
                    transactions.executeWithoutResult(status -> {
                        worker.performSneakily(own, last + 1);
                        partition.state().commit("last", Integer.toString(last + 1));
                    });
                }
            });
        }
    }

    static class Listener extends WorkBean {
        /** A broker can deliver a message twice. */
        @LeaderOnly(value = Work.MAIN, onStandby = SKIP)
        @Advised
        public void receive(int message) throws Exception {
            Instance instance = worker.instance();
            List<String> rows =
                    instance.link.unhindered(() -> instance.world.database.committed(Attempt.prefix(work, message)));
            if (rows.stream().noneMatch(row -> row.endsWith("end"))) {
                worker.perform(work, message);
            }
        }
    }
}
