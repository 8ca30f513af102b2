package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.file.LogCapture;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows of the state table on PostgreSQL are deleted or edited by hand. */
class LostCheckpointsTest {
    private static final int COUNT = 8;
    private static final int PARTITION = 5;
    private static final String RECORD = "outbox-partition#5";

    private final PostgresSchema database;
    private final Deployment deployment;

    LostCheckpointsTest() throws Exception {
        database = new PostgresSchema();
        deployment = new Deployment(database, COUNT);
    }

    @AfterEach
    void close() {
        deployment.close();
    }

    @Test
    void anEmptiedTableStopsTheWorkUntilItIsRestored() throws Exception {
        runAndStop(2);
        database.execute("create table backup as select * from lease_state; delete from lease_state");

        assertThat(startAndAwaitStateFailure()).contains("until it is restored");
        database.execute("insert into lease_state select * from backup");

        awaitRecovery();
    }

    @Test
    void anEmptiedTableStopsTheWorkUntilTheLossIsAccepted() throws Exception {
        runAndStop(2);
        database.execute("delete from lease_state");

        assertThat(startAndAwaitStateFailure()).contains("empty the field 'state'", "outbox-0");
        deployment.work().allowLossOfEverything();
        database.updateOneRow("update lease set state = '' where name = 'outbox-0'");

        awaitRecovery();
    }

    @Test
    void runningInstancesWriteAnEmptiedTableAgain() throws Exception {
        List<RunningInstance> instances = deployment.start(2);
        deployment.awaitBalance();
        List<String> members = instances.stream()
                .map(instance -> Deployment.member(instance.heldLeases().get(0)))
                .toList();

        database.execute("delete from lease_state");

        await().untilAsserted(() -> {
            assertThat(database.column("select name from lease_state")).containsAll(members);
            assertThat(database.column(
                            "select name from lease_state where name like '%#%' and entries like '%.epoch%'"))
                    .hasSize(COUNT);
        });
        deployment.awaitBalance();
        // New instances know only what the table has.
        deployment.stopAll();
        deployment.start(2);
        deployment.awaitBalance();
    }

    @Test
    void aDeletedRecordStopsOnlyItsPartitionUntilTheCheckpointsAreReplaced() throws Exception {
        runAndStop(1);
        database.deleteState(RECORD);

        RunningInstance instance = deployment.start(1).get(0);

        Partitions partitions = instance.partitions();
        await().untilAsserted(() -> {
            assertThat(instance.working()).hasSize(COUNT - 1).doesNotContain(PARTITION);
            assertThat(partitions.problems())
                    .extracting(PartitionProblem::partition, PartitionProblem::kind)
                    .containsExactly(tuple(PARTITION, Kind.CHECKPOINTS_LOST));
        });
        assertThatThrownBy(() -> partitions.checkpoints(PARTITION)).isInstanceOf(StateStoreException.class);

        deployment.work().allowLossOfCheckpoint(PARTITION);
        partitions.replaceCheckpoints(PARTITION, Map.of("offset", "replaced"));

        deployment.awaitBalance();
        assertThat(instance.partition(PARTITION).state().get("offset")).contains("replaced");
        await().until(() -> partitions.problems().isEmpty());
    }

    @Test
    void aRecordFromAnOlderBackupIsUsedWithAWarning() throws Exception {
        runAndStop(1);
        database.execute("create table backup as select * from lease_state where name = '" + RECORD + "'");
        deployment.start(1);
        deployment.awaitBalance();
        String confirmed =
                "turn." + PARTITION + "\":\"[0-9 ]+record " + deployment.work().epoch(PARTITION) + "\"";
        await().until(() -> !database.column("select name from lease_state where entries ~ '" + confirmed + "'")
                .isEmpty());
        deployment.stopAll();
        database.deleteState(RECORD);
        database.execute("insert into lease_state select * from backup");
        deployment.work().allowLossOfCheckpoint(PARTITION);

        try (LogCapture log = new LogCapture(Partitions.class)) {
            deployment.start(1);
            deployment.awaitBalance();
            assertThat(log.warnings())
                    .filteredOn(line -> line.contains("resumes from these older checkpoints"))
                    .singleElement()
                    .asString()
                    .contains("partition " + PARTITION);
        }
    }

    @ParameterizedTest(name = "the sequence rises by {0}")
    @ValueSource(ints = {0, 1})
    void anEditByHandRefusesTheNextCommitAndRestartsTheWork(int step) throws Exception {
        Partition before = startAndEditRecord(step);

        assertThatThrownBy(() -> before.state().commit("offset", "late"))
                .isInstanceOfAny(StateFenceException.class, NotHolderException.class);

        awaitRestartWithEdit(before);
    }

    @Test
    void anEditByHandRestartsWorkThatCommitsNothing() throws Exception {
        awaitRestartWithEdit(startAndEditRecord(0));
    }

    private Partition startAndEditRecord(int sequenceStep) throws SQLException {
        RunningInstance instance = deployment.start(1).get(0);
        deployment.awaitBalance();
        Partition partition = instance.partition(PARTITION);
        partition.state().commit("offset", "committed");
        deployment.work().resetCounts();
        database.updateOneRow("update lease_state set entries = replace(entries, 'committed', 'edited'),"
                + " sequence = sequence + " + sequenceStep + " where name = '" + RECORD + "'");
        return partition;
    }

    private void awaitRestartWithEdit(Partition before) {
        await("a higher epoch").until(() -> deployment.work().epoch(PARTITION) > before.epoch());
        deployment.awaitBalance();
        assertThat(before.isHeld()).isFalse();
        assertThat(deployment.running().get(0).partition(PARTITION).state().get("offset"))
                .contains("edited");
        assertThat(deployment.work().begins()).isOne();
    }

    private void runAndStop(int instances) {
        deployment.start(instances);
        deployment.awaitBalance();
        if (instances == 1) {
            // The loss of a record is noticed once its assignment says that it exists.
            await().until(() -> database.column("select name from lease_state where entries like '% moving%'")
                    .isEmpty());
        }
        deployment.stopAll();
        deployment.work().resetCounts();
    }

    private String startAndAwaitStateFailure() {
        List<RunningInstance> instances = deployment.start(2);
        String failure = "";
        for (RunningInstance instance : instances) {
            failure = await().until(instance.partitions()::stateFailure, Optional::isPresent)
                    .orElseThrow();
        }
        assertThat(deployment.work().begins()).isZero();
        return failure;
    }

    private void awaitRecovery() {
        deployment.awaitBalance();
        await().until(() -> deployment.running().stream()
                .allMatch(instance -> instance.partitions().stateFailure().isEmpty()));
    }
}
