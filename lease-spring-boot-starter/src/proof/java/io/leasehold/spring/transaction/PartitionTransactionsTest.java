package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partition;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import io.leasehold.state.StateFenceException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Status;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactions on partitions, on PostgreSQL. */
class PartitionTransactionsTest {
    private static final Executor THREADS = task -> new Thread(task).start();

    /** Without the abort, only the fence can stop a transaction. */
    private static final String NO_ABORT = "lease.jdbc.abort-stale-transactions=false";

    private static PartitionedApplication working(String url, int count, String... properties) {
        PartitionedApplication application = PartitionedApplication.start(url, new Work(), properties);
        application.awaitHeld(count);
        application.jdbc().execute("create table if not exists work (id int)");
        return application;
    }

    private static List<Integer> rows(PartitionedApplication application) {
        return application.jdbc().queryForList("select id from work", Integer.class);
    }

    /**
     * Runs a transaction on each partition with {@code forEach(executor, ...)}. All are open during {@code meanwhile}.
     *
     * @return the exceptions of those that didn't commit
     */
    private static List<Throwable> transact(
            PartitionedApplication application, int isolation, Consumer<Partition> work, Runnable meanwhile) {
        TransactionTemplate transaction =
                new TransactionTemplate(application.context().getBean(PlatformTransactionManager.class));
        transaction.setIsolationLevel(isolation);
        int count = application.partitions().held().size();
        Set<Integer> open = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        List<Optional<Throwable>> outcomes = new CopyOnWriteArrayList<>();
        application
                .partitions()
                .forEach(
                        "work",
                        THREADS,
                        partition -> outcomes.add(Optional.ofNullable(catchThrowable(() ->
                                transaction.executeWithoutResult(status -> {
                                    application.jdbc().update("insert into work values (?)", partition.number());
                                    work.accept(partition);
                                    open.add(partition.number());
                                    proceed.join();
                                })))));
        try {
            await().until(() -> open.size() == count);
            meanwhile.run();
        } finally {
            proceed.complete(null);
        }
        await().until(() -> outcomes.size() == count);
        return outcomes.stream().flatMap(Optional::stream).toList();
    }

    @Test
    void transactionsOnDifferentPartitionsDoNotConflictAtRepeatableRead() throws Exception {
        String url = Database.POSTGRESQL.create();
        try (PartitionedApplication application = working(url, 2)) {
            List<Throwable> failures = transact(
                    application,
                    TransactionDefinition.ISOLATION_REPEATABLE_READ,
                    partition -> partition.state().commit("last", "1"),
                    () -> {});

            assertThat(failures).isEmpty();
            assertThat(rows(application)).hasSize(2);
            for (int partition : rows(application)) {
                assertThat(application.partitions().checkpoints(partition)).isEqualTo(Map.of("last", "1"));
            }
        }
    }

    /** The old owner renews too rarely to notice that its lease was given away, as if it were frozen. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOldOwnersTransactionIsRolledBackAfterAnotherInstanceHasBegunThePartition(boolean withCheckpoint)
            throws Exception {
        String url = Database.POSTGRESQL.create();
        try (PartitionedApplication old =
                working(url, 2, NO_ABORT, "lease.renew-interval=15m", "lease.jdbc.notices=false")) {
            List<Throwable> failures = transact(
                    old,
                    TransactionDefinition.ISOLATION_READ_COMMITTED,
                    partition -> {
                        if (withCheckpoint) {
                            partition.state().commit("last", "old");
                        }
                    },
                    () -> {
                        old.jdbc().update("update lease set released = 'true', sequence = sequence + 1");
                        try (PartitionedApplication next = working(url, 2, NO_ABORT)) {
                            next.partitions()
                                    .forEach(
                                            "work",
                                            partition -> partition.state().commit("last", "next"));
                        }
                    });

            assertThat(failures).hasSize(2).hasAtLeastOneElementOfType(StateFenceException.class);
            assertThat(rows(old)).isEmpty();
            assertThat(old.partitions().checkpoints(0)).isEqualTo(Map.of("last", "next"));
        }
    }

    @Test
    void aDeletedStateTableIsDownUntilTheRemedyIsFollowed() throws Exception {
        String url = Database.POSTGRESQL.create();
        try (PartitionedApplication first = working(url, 2);
                PartitionedApplication second = working(url, 1)) {
            first.awaitHeld(1);
            second.partitions().forEach("work", partition -> partition.state().commit("last", "1"));
        }
        JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
        jdbc.update("delete from lease_state");
        try (PartitionedApplication application = PartitionedApplication.start(url, new Work())) {
            await().until(() -> application.health().getStatus().equals(Status.DOWN));
            assertThat(application.health().getDetails())
                    .containsEntry("held", 0)
                    .extractingByKey("reason")
                    .asString()
                    .contains("was lost", "empty the field 'state'", "feeds-0");

            jdbc.update("update lease set state = '' where name = 'feeds-0'");
            application.awaitHeld(2);
            await().until(() -> application.health().getStatus().equals(Status.UP));
        }
    }
}
