package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.MongoOrders.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaderLease;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactions of a {@link MongoTransactionManager}, on a real replica set. */
@ExtendWith(OutputCaptureExtension.class)
class MongoFencingTest {
    private static final String WARNING = "is not fenced, so its work can be done twice";

    private final ApplicationContextRunner withoutManager =
            MongoOrders.runner(MongoOrders.newDatabase()).withBean(OrderApplication.Job.class);
    private final ApplicationContextRunner runner =
            withoutManager.withUserConfiguration(MongoOrders.Transactions.class);

    private static void lead(ApplicationContextRunner runner, ThrowingConsumer<OrderApplication> test) {
        runner.run(context -> {
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            patiently().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
            test.accept(new OrderApplication(context));
        });
    }

    private static MongoOrders orders(OrderApplication leader) {
        return MongoOrders.of(leader.context());
    }

    private static TransactionTemplate template(OrderApplication leader) {
        return new TransactionTemplate(leader.context().getBean(PlatformTransactionManager.class));
    }

    private static void store(OrderApplication leader, int number) {
        orders(leader).insert(number);
        leader.state().commit("last", Integer.toString(number));
    }

    private static void takeOver(OrderApplication leader) {
        String leaseId = leader.context().getBean(LeaseStore.class).location();
        leader.context().getBean(StateStore.class).open(2, "successor", leaseId);
    }

    private static void inParallel(int threads, IntConsumer work) {
        IntStream.range(0, threads)
                .mapToObj(i -> CompletableFuture.runAsync(() -> work.accept(i), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    @Test
    void theWorkAndTheCheckpointCommitTogetherOrNotAtAll(CapturedOutput log) {
        lead(runner, leader -> {
            leader.inTransaction(() -> {
                store(leader, 1);
                assertThat(leader.state().get("last")).contains("1");
                assertThat(leader.storedState()).isEmpty();
            });
            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        store(leader, 2);
                        throw new IllegalStateException("failed");
                    }))
                    .hasMessage("failed");

            assertThat(orders(leader).numbers()).containsExactly(1);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            assertThat(leader.state().entries()).isEqualTo(Map.of("last", "1"));
            assertThat(leader.health()).isEqualTo("fenced");
        });

        assertThat(log).containsOnlyOnce("Transactions of the leader: fenced").doesNotContain(WARNING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"checkpoint", "leader only", "fence"})
    void aReplacedLeaderCannotCommit(String reason) {
        lead(runner, leader -> {
            Runnable work = () -> {
                orders(leader).insert(1);
                if (reason.equals("checkpoint")) {
                    leader.state().commit("last", "1");
                } else if (reason.equals("fence")) {
                    leader.state().fence();
                }
                takeOver(leader);
            };

            assertThatThrownBy(() -> {
                        if (reason.equals("leader only")) {
                            leader.inTransaction(work);
                        } else {
                            template(leader).executeWithoutResult(status -> work.run());
                        }
                    })
                    .isInstanceOf(StateFenceException.class);

            assertThat(orders(leader).numbers()).isEmpty();
            assertThat(leader.storedState()).isEmpty();
            assertThat(leader.context().getBean(LeaderLease.class).current()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void overlappingTransactionsAllCommit(boolean leaderOnly) {
        lead(runner, leader -> {
            Phaser allOpen = new Phaser(8);
            inParallel(8, thread -> {
                for (int round = 0; round < 5; round++) {
                    int number = thread * 5 + round;
                    Runnable work = () -> {
                        orders(leader).insert(number);
                        allOpen.arriveAndAwaitAdvance();
                        leader.state().commit("thread " + thread, Integer.toString(number));
                    };
                    try {
                        if (leaderOnly) {
                            leader.inTransaction(work);
                        } else {
                            template(leader).executeWithoutResult(status -> work.run());
                        }
                    } catch (RuntimeException e) {
                        allOpen.forceTermination();
                        throw e;
                    }
                }
            });

            assertThat(orders(leader).numbers()).hasSize(40);
            assertThat(leader.storedState()).hasSize(8).containsEntry("thread 7", "39");
        });
    }

    @Test
    void anInnerTransactionAndACommitAfterTheEndDoNotDisturbTheOuterOne() {
        lead(runner, leader -> {
            TransactionTemplate inner = template(leader);
            inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

            leader.inTransaction(() -> {
                store(leader, 1);
                inner.executeWithoutResult(status -> {
                    orders(leader).insert(2);
                    leader.state().commit("inner", "2");
                });
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        leader.state().commit("after", "3");
                    }
                });
            });

            assertThat(orders(leader).numbers()).containsExactly(1, 2);
            assertThat(leader.storedState()).containsEntry("last", "1").containsEntry("inner", "2");
            assertThat(leader.health()).isEqualTo("fenced");
        });
    }

    @Test
    void oneTransactionCommitsTheCheckpointsOfSeveralPartitions() {
        MongoOrders.runner(MongoOrders.newDatabase())
                .withUserConfiguration(MongoOrders.Transactions.class)
                .withPropertyValues("lease.leases.outbox.partitions=3")
                .run(context -> {
                    Partitions partitions = context.getBean(Partitions.class);
                    patiently().until(() -> partitions.held().size() == 3);
                    List<Partition> held = List.copyOf(partitions.held());

                    template(new OrderApplication(context))
                            .executeWithoutResult(status -> held.forEach(partition -> {
                                MongoOrders.of(context).insert(partition.number());
                                partition.state().commit("last", "p" + partition.number());
                            }));

                    assertThat(MongoOrders.of(context).numbers()).containsExactly(0, 1, 2);
                    assertThat(held)
                            .allSatisfy(partition -> assertThat(partitions.checkpoints(partition.number()))
                                    .isEqualTo(Map.of("last", "p" + partition.number())));
                    assertThat(context.getBean(Fencing.class).describe()).contains("fenced");
                });
    }

    @Test
    @Tag("full")
    void transactionsThatCommitToTwoStatesInOppositeOrdersDoNotDeadlock() {
        MongoOrders.runner(MongoOrders.newDatabase())
                .withUserConfiguration(MongoOrders.Transactions.class)
                .withPropertyValues("lease.leases.outbox.partitions=2")
                .run(context -> {
                    Partitions partitions = context.getBean(Partitions.class);
                    patiently().until(() -> partitions.held().size() == 2);
                    List<Partition> held = List.copyOf(partitions.held());
                    TransactionTemplate template = template(new OrderApplication(context));

                    for (int round = 0; round < 20; round++) {
                        Phaser bothOpen = new Phaser(2);
                        String value = Integer.toString(round);
                        inParallel(
                                2,
                                thread -> template.executeWithoutResult(status -> {
                                    held.get(thread).state().commit("thread " + thread, value);
                                    held.get(1 - thread).state().commit("thread " + thread, value);
                                    bothOpen.arriveAndAwaitAdvance();
                                }));
                    }

                    assertThat(partitions.checkpoints(0)).isEqualTo(Map.of("thread 0", "19", "thread 1", "19"));
                });
    }

    @Test
    void aManagerOnAnotherClientIsReported(CapturedOutput log) {
        try (MongoClient other = MongoReplicaSet.shared().newClient()) {
            lead(
                    withoutManager.withBean(
                            MongoTransactionManager.class,
                            () -> new MongoTransactionManager(new SimpleMongoClientDatabaseFactory(other, "other"))),
                    leader -> assertNotFenced(leader, log));
        }
    }

    @Test
    void aStateInFilesIsReported(@TempDir Path directory, CapturedOutput log) {
        lead(
                runner.withPropertyValues("lease.state.path=" + directory.resolve("state")),
                leader -> assertNotFenced(leader, log));
    }

    private static void assertNotFenced(OrderApplication leader, CapturedOutput log) {
        assertThat(leader.health()).isEqualTo("not fenced: " + NotFenced.OTHER_CLIENT.reason());

        leader.inTransaction(() -> leader.state().commit("last", "1"));

        assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
        assertThat(log).containsOnlyOnce(WARNING);
        assertThatThrownBy(() -> leader.inTransaction(leader.state()::fence))
                .hasMessageContaining("another MongoClient");
    }
}
