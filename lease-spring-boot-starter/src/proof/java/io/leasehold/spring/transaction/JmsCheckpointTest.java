package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.work.Admission;
import jakarta.jms.MessageListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jms.connection.JmsTransactionManager;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A checkpoint never passes the messages of a JMS transaction, and no message is sent twice without a crash. */
@NullMarked
class JmsCheckpointTest {
    private static final String URL = "vm://4712";
    private static final EmbeddedActiveMQ BROKER = new EmbeddedActiveMQ();

    private final ActiveMQConnectionFactory connections = new ActiveMQConnectionFactory(URL);
    private final JmsTransactionManager manager = new JmsTransactionManager(connections);
    private final JmsTemplate jms = new JmsTemplate(connections);
    private final String queue = UUID.randomUUID().toString();
    private final Work work = new Work();

    static class Work {
        volatile Runnable body = () -> {};
    }

    static class Plain implements Runnable {
        private final Work work;

        Plain(Work work) {
            this.work = work;
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        public void run() {
            work.body.run();
        }
    }

    static class OnMethod extends Plain {
        OnMethod(Work work) {
            super(work);
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        @Transactional("jms")
        public void run() {
            super.run();
        }
    }

    @Transactional("jms")
    static class OnClass extends Plain {
        OnClass(Work work) {
            super(work);
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        public void run() {
            super.run();
        }
    }

    static class OnService extends Plain {
        private final Service service;

        OnService(Work work, Service service) {
            super(work);
            this.service = service;
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        public void run() {
            service.send(super::run);
        }
    }

    static class Service {
        @Transactional("jms")
        public void send(Runnable body) {
            body.run();
        }
    }

    static class Nightly {
        private final JobCluster.Work work;

        Nightly(JobCluster.Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(value = "jms", rollbackFor = Exception.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Broker {
        @Bean
        ActiveMQConnectionFactory connections() {
            return new ActiveMQConnectionFactory(URL);
        }

        @Bean
        JmsTransactionManager jms(ActiveMQConnectionFactory connections) {
            return new JmsTransactionManager(connections);
        }
    }

    static class Database {
        @Bean
        @Primary
        JdbcTransactionManager transactionManager(DataSource database) {
            return new JdbcTransactionManager(database);
        }
    }

    @BeforeAll
    static void start() throws Exception {
        ConfigurationImpl configuration = new ConfigurationImpl();
        configuration.setPersistenceEnabled(false);
        configuration.setSecurityEnabled(false);
        configuration.addAcceptorConfiguration("clients", URL);
        BROKER.setConfiguration(configuration).start();
    }

    @AfterAll
    static void stop() throws Exception {
        BROKER.stop();
    }

    @AfterEach
    void disconnect() {
        connections.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {OnMethod.class, OnClass.class, OnService.class})
    void aRollbackLosesNoMessage(Class<? extends Plain> type) {
        lead(application(type), leader -> {
            work.body = () -> sendUpTo(leader, 2);
            job(leader).run();
            work.body = () -> {
                sendUpTo(leader, 4);
                throw new IllegalStateException("The feed has failed");
            };
            assertThatThrownBy(job(leader)::run).hasMessage("The feed has failed");
            work.body = () -> sendUpTo(leader, 5);
            job(leader).run();

            assertThat(sent()).containsExactly("1", "2", "3", "4", "5");
            assertThat(leader.storedState()).containsEntry("last", "5");
        });
    }

    @Test
    void theNextLeaderCatchesUpARunThatHasRolledBack() {
        try (JobCluster cluster = new JobCluster()) {
            JobCluster.Instance first = cluster.lead("01 01:00", Nightly.class, Broker.class);
            cluster.inEachRun(() -> {
                first.lease().state().commit("last", "1");
                throw new IllegalStateException("The feed has failed");
            });
            first.runUntil("01 02:00");
            assertThat(first.stored()).doesNotContainKey("last");
            first.stop();
            int attempts = cluster.attempts().size();

            cluster.inEachRun(() -> {});
            cluster.lead("01 03:00", Nightly.class, Broker.class).runUntil("01 04:00");

            assertThat(attempts).isPositive();
            assertThat(cluster.attempts()).hasSize(attempts + 1);
        }
    }

    @Test
    void aJobReadsItsOwnCheckpointBeforeItIsWritten() {
        lead(application(OnMethod.class), leader -> {
            work.body = () -> {
                sendUpTo(leader, 1);

                assertThat(leader.state().entries()).isEqualTo(Map.of("last", "1"));
                assertThat(leader.storedState()).doesNotContainKey("last");
            };
            job(leader).run();
        });
    }

    @Test
    void aCommitThatFailsDropsTheCheckpoint() {
        lead(application(OnMethod.class), leader -> {
            work.body = () -> {
                sendUpTo(leader, 1);
                closeSession();
            };

            assertThatThrownBy(job(leader)::run).isInstanceOf(RuntimeException.class);
            assertThat(leader.storedState()).doesNotContainKey("last");
        });
    }

    private void closeSession() {
        Object unused = jms.execute(session -> {
            session.close();
            return session;
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUIRES_NEW", "NOT_SUPPORTED"})
    void aSuspendedTransactionDoesNotGetTheCheckpoint(Propagation inner) {
        lead(application(Plain.class), leader -> {
            TransactionTemplate suspending = new TransactionTemplate(manager);
            suspending.setPropagationBehavior(inner.value());
            work.body = () -> inBroker(outer -> {
                suspending.executeWithoutResult(status -> sendUpTo(leader, 1));
                sendUpTo(leader, 2);
                outer.setRollbackOnly();
            });
            job(leader).run();

            assertThat(sent()).containsExactly("1");
            assertThat(leader.storedState()).containsEntry("last", "1");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withADatabaseTheCheckpointNeedsBothCommits(boolean synchronizes) {
        if (synchronizes) {
            manager.setTransactionSynchronization(
                    AbstractPlatformTransactionManager.SYNCHRONIZATION_ON_ACTUAL_TRANSACTION);
        }
        lead(application(Plain.class), leader -> {
            work.body = () -> {
                inBroker(outer -> {
                    sendUpTo(leader, 1);
                    inDatabase(leader, inner -> sendUpTo(leader, 2));
                    outer.setRollbackOnly();
                });
                inDatabase(
                        leader,
                        outer -> inBroker(inner -> {
                            sendUpTo(leader, 1);
                            inner.setRollbackOnly();
                        }));
                assertThat(leader.storedState()).doesNotContainKey("last");

                inBroker(outer -> inDatabase(leader, inner -> sendUpTo(leader, 1)));
                inDatabase(leader, outer -> inBroker(inner -> sendUpTo(leader, 2)));
                inDatabase(leader, outer -> {
                    inBroker(inner -> leader.state().commit("last", "3"));
                    outer.setRollbackOnly();
                });
            };
            job(leader).run();

            assertThat(sent()).containsExactly("1", "2");
            assertThat(leader.storedState()).containsEntry("last", "2");
        });
    }

    @Test
    void theCheckpointOfAnInnerDatabaseTransactionCommitsWithItsRows() {
        lead(application(OnClass.class), leader -> {
            work.body = () -> {
                inDatabase(leader, rows -> leader.store(1, () -> {}));
                throw new IllegalStateException("The quota is used up");
            };

            assertThatThrownBy(job(leader)::run).hasMessage("The quota is used up");

            assertThat(leader.orders()).containsExactly(1);
            assertThat(leader.storedState()).containsEntry("last", "1");
        });
    }

    @Test
    void theNextRunWaitsForTheCallersTransaction() {
        lead(application(Plain.class), leader -> {
            work.body = () -> sendUpTo(leader, 2);
            Thread next = new Thread(job(leader));

            inBroker(caller -> {
                job(leader).run();
                job(leader).run();
                next.start();
                await().until(() -> !next.isAlive() || waitsIn(next, "JobPermits"));
                assertThat(next.isAlive()).isTrue();
            });
            next.join();

            assertThat(sent()).containsExactly("1", "2");
        });
    }

    @Test
    void aRunWithoutACheckpointDoesNotBlockTheNextOne() {
        lead(application(Plain.class), leader -> {
            inBroker(caller -> {
                job(leader).run();
                CompletableFuture.runAsync(job(leader)).join();
            });
        });
    }

    @Test
    void aRollbackOfTheCallerDropsTheCheckpointAndFreesTheJob() {
        lead(application(OnMethod.class), leader -> {
            work.body = () -> sendUpTo(leader, 2);

            inBroker(caller -> {
                job(leader).run();
                caller.setRollbackOnly();
            });
            CompletableFuture.runAsync(job(leader)).join();

            assertThat(sent()).containsExactly("1", "2");
            assertThat(admission(leader).hasCalls()).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHandOverWaitsForTheCheckpoint(boolean inCallersTransaction) {
        lead(application(OnMethod.class), leader -> {
            LeaderLease lease = leader.context().getBean(LeaderLease.class);
            Lease term = lease.current().orElseThrow();
            Thread handOver = new Thread(lease::close);
            // It precedes the starter's listener, so the broker has committed and the checkpoint isn't written yet.
            List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
            listeners.addFirst(new TransactionExecutionListener() {
                @Override
                public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
                    handOver.start();
                    await().until(() -> !term.isHeld()
                            || Thread.getAllStackTraces().keySet().stream()
                                    .anyMatch(thread -> waitsIn(thread, Admission.class.getName())));
                }
            });
            manager.setTransactionExecutionListeners(listeners);
            work.body = () -> sendUpTo(leader, 2);

            if (inCallersTransaction) {
                inBroker(caller -> job(leader).run());
            } else {
                job(leader).run();
            }
            handOver.join();

            assertThat(sent()).containsExactly("1", "2");
            assertThat(leader.storedState()).containsEntry("last", "2");
        });
    }

    /** The commit acknowledges the message, so a later write could be lost. */
    @Test
    void aListenersCheckpointCommitsWithItsRowsButThatOfAJobWaits() {
        List<String> stored = new CopyOnWriteArrayList<>();
        Work listener = new Work();
        DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
        container.setConnectionFactory(connections);
        container.setTransactionManager(manager);
        container.setDestinationName(queue + "-in");
        container.setReceiveTimeout(100);
        container.setMessageListener((MessageListener) message -> listener.body.run());
        lead(
                application(Plain.class)
                        .withBean("incoming", DefaultMessageListenerContainer.class, () -> container)
                        .withPropertyValues("lease.listeners=incoming"),
                leader -> {
                    listener.body = () -> {
                        job(leader).run();
                        work.body = () -> sendUpTo(leader, 1);
                        leader.state().commit("alone", "1");
                        inDatabase(leader, rows -> leader.state().commit("withRows", "1"));
                        job(leader).run();
                        stored.addAll(leader.storedState().keySet());
                    };

                    jms.convertAndSend(queue + "-in", "order");

                    await().until(() -> leader.storedState().containsKey("last"));
                    assertThat(stored).contains("alone", "withRows").doesNotContain("last");
                    assertThat(sent()).containsExactly("1");
                });
    }

    /** A container with chained transaction managers begins both transactions before it calls the listener. */
    @Test
    void aListenersCheckpointCommitsWithTheRowsOfItsContainer() {
        lead(application(Plain.class), leader -> {
            inBroker(receiving -> {
                inDatabase(leader, rows -> leader.store(1, () -> {}));
                receiving.setRollbackOnly();
            });

            assertThat(leader.orders()).containsExactly(1);
            assertThat(leader.storedState()).containsEntry("last", "1");
        });
    }

    private ApplicationContextRunner application(Class<? extends Plain> job) {
        return OrderApplication.runner("jdbc:h2:mem:" + queue + ";DB_CLOSE_DELAY=-1")
                .withUserConfiguration(Database.class)
                .withBean("jms", JmsTransactionManager.class, () -> manager)
                .withBean(Work.class, () -> work)
                .withBean(Service.class)
                .withBean("job", job)
                .withPropertyValues("lease.drain-timeout=10m");
    }

    private static Runnable job(OrderApplication leader) {
        return leader.context().getBean("job", Runnable.class);
    }

    private static Admission admission(OrderApplication leader) {
        return ManagedLease.ACCESSOR
                .get(leader.context().getBean(LeaderLifecycle.class))
                .group()
                .admission();
    }

    private static boolean waitsIn(Thread thread, String type) {
        return thread.getState() != Thread.State.RUNNABLE
                && Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().contains(type));
    }

    private void inBroker(Consumer<TransactionStatus> body) {
        new TransactionTemplate(manager).executeWithoutResult(body);
    }

    private static void inDatabase(OrderApplication leader, Consumer<TransactionStatus> body) {
        new TransactionTemplate(leader.context().getBean("transactionManager", PlatformTransactionManager.class))
                .executeWithoutResult(body);
    }

    private void sendUpTo(OrderApplication leader, long last) {
        for (long next = leader.state().get("last", Long.class).orElse(0L) + 1; next <= last; next++) {
            jms.convertAndSend(queue, Long.toString(next));
            leader.state().commitValue("last", next);
        }
    }

    /** Ends with a message of its own, so that it needs no timeout. */
    private List<String> sent() {
        jms.convertAndSend(queue, "end");
        List<String> texts = new ArrayList<>();
        while (!texts.contains("end")) {
            texts.add(String.valueOf(jms.receiveAndConvert(queue)));
        }
        return texts.subList(0, texts.size() - 1);
    }
}
