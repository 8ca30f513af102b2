package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import jakarta.jms.MessageListener;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.h2.jdbcx.JdbcConnectionPool;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

/** One environment of an application: its stores, the work that its instances can have, and the faults of both. */
@NullMarked
final class Site implements AutoCloseable {
    enum Source {
        HEALTHY,
        REFUSES,
        SILENT,
        BAD_EVENT,
        HANGING_EVENT,
        POSITION_EXPIRED
    }

    volatile boolean storeReadOnly;
    volatile boolean brokerDown;
    volatile boolean partitionFails;
    volatile Source source = Source.HEALTHY;
    /** How many of the next runs of a job throw. */
    final AtomicInteger failingRuns = new AtomicInteger();
    /** How long a run of {@link Report} takes. */
    volatile Duration runTime = Duration.ZERO;
    /** Whether a long run commits a checkpoint each minute. */
    volatile boolean runCommits;

    private final LeaseStore leases = MemoryStores.lease();
    final StateStore states = MemoryStores.state();
    private final JdbcConnectionPool database = JdbcConnectionPool.create("jdbc:h2:mem:" + UUID.randomUUID(), "sa", "");

    Consumer<Target> inMemory(Class<?>... work) {
        ProxyFactory store = new ProxyFactory(leases);
        store.addAdvice((MethodInterceptor) call -> {
            if (storeReadOnly && call.getMethod().getName().matches("replace|prepare")) {
                throw new LeaseStoreException("The store is read-only");
            }
            // Without notices, the recorder's order decides which standby claims first.
            return call.getMethod().getName().equals("watch") ? (Closeable) () -> {} : call.proceed();
        });
        return target -> {
            target.context.registerBean(LeaseStore.class, () -> (LeaseStore) store.getProxy());
            target.context.registerBean(StateStore.class, () -> states);
            register(target, work);
        };
    }

    Consumer<Target> withoutAccess() {
        ProxyFactory store = new ProxyFactory(leases);
        store.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("read")) {
                throw new LeaseStoreException("Permission denied");
            }
            return call.proceed();
        });
        return target -> target.context.registerBean(LeaseStore.class, () -> (LeaseStore) store.getProxy());
    }

    Consumer<Target> inDatabase(Class<?>... work) {
        database.setMaxConnections(100);
        return target -> {
            target.context.registerBean(DataSource.class, () -> database);
            target.context.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database));
            register(target.with("lease.store=jdbc", "lease.jdbc.initialize-schema=always"), work);
        };
    }

    Consumer<Target> withPartitions() {
        return inDatabase(Tenants.class).andThen(target -> target.with("lease.leases.orders.partitions=2"));
    }

    private void register(Target target, Class<?>... work) {
        target.context.getBeanFactory().registerSingleton("site", this);
        for (Class<?> bean : work) {
            target.with(bean);
            if (bean == Queue.class) {
                target.with("lease.listeners=queue");
            }
        }
    }

    @Override
    public void close() {
        database.dispose();
    }

    private boolean failsRun() {
        return failingRuns.getAndDecrement() > 0;
    }

    /** A listener container that takes a moment to start, and reconnects by itself. */
    static final class Queue extends ListenerContainer implements ListenerSource {
        private final Site site;

        Queue(Site site, Target target) {
            super("queue", new FakeContainer("queue").onStart(() -> target.sleep(Duration.ofSeconds(1))));
            this.site = site;
        }

        /** Passes a message through the guard. */
        void deliver(boolean bad) {
            MessageListener listener = guarded(message -> Assert.state(!bad, "The database is away"));
            assertThat(catchThrowable(() -> listener.onMessage(null)) != null).isEqualTo(bad);
        }

        @Override
        protected boolean isDisconnected() {
            return site.brokerDown;
        }

        @Override
        public Stream<ListenerContainer> containers() {
            return Stream.of(this);
        }
    }

    /** A stream with an event every ten seconds. */
    record Feed(Site site, Target target) implements LeaderStream {
        @Override
        public void read(Reading reading) throws IOException {
            AtomicBoolean closed = new AtomicBoolean();
            reading.closeOnStop(() -> closed.set(true));
            while (!closed.get()) {
                switch (site.source) {
                    case REFUSES -> throw new IOException("Connection refused");
                    case SILENT -> target.await(closed::get);
                    case POSITION_EXPIRED -> {
                        site.source = Source.HEALTHY;
                        reading.forgetPosition();
                    }
                    default -> {
                        reading.handle(target.now().toString(), this::handle);
                        long next = target.now().getEpochSecond() + 10;
                        target.await(() -> closed.get() || target.now().getEpochSecond() >= next);
                    }
                }
            }
        }

        private void handle() {
            if (site.source == Source.BAD_EVENT) {
                throw new IllegalArgumentException("The event is malformed");
            }
            if (site.source == Source.HANGING_EVENT) {
                target.await(() -> false);
            }
        }
    }

    record Tenants(Site site) implements Partitions.Handler {
        @Override
        public void begin(Partition partition) {
            if (site.partitionFails && partition.number() == 0) {
                throw new IllegalStateException("The tenant is locked");
            }
        }
    }

    @EnableScheduling
    static class Report {
        private final Site site;
        private final Target target;
        private final LeaderLease lease;

        Report(Site site, Target target, LeaderLease lease) {
            this.site = site;
            this.target = target;
            this.lease = lease;
        }

        @LeaderOnly
        @Scheduled(cron = "${report.cron:0 * * * * *}", zone = "UTC")
        public void send() {
            if (site.failsRun()) {
                throw new IllegalStateException("The report is empty");
            }
            for (long left = site.runTime.toMinutes(); left > 0; left--) {
                target.sleep(Duration.ofMinutes(1));
                if (site.runCommits) {
                    lease.state().commit("left", Long.toString(left));
                }
            }
        }
    }

    /** Runs once a night, at three minutes past midnight. */
    @EnableScheduling
    static class Backup {
        private final Target target;

        Backup(Target target) {
            this.target = target;
        }

        @LeaderOnly(stuckAfter = "2h")
        @Scheduled(cron = "0 3 0 * * *", zone = "UTC")
        public void copy() {
            target.sleep(Duration.ofMinutes(15));
        }
    }

    /** Spring commits its transaction despite the checked exception. */
    @EnableScheduling
    @EnableTransactionManagement
    static class Export {
        private final Site site;

        Export(Site site) {
            this.site = site;
        }

        @LeaderOnly(catchUp = "1h")
        @Scheduled(cron = "0 * * * * *", zone = "UTC")
        @Transactional(noRollbackFor = IOException.class)
        public void write() throws IOException {
            if (site.failsRun()) {
                throw new IOException("The disk is full");
            }
        }
    }
}
