package io.leasehold.spring.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Which problems of partitions make an instance DOWN, and what the details say. */
@Tag("slow")
class PartitionsHealthTest {
    private static final String IMPATIENT = "lease.stuck-after=200ms";

    private final String database = PartitionedApplication.newDatabase();
    private final Work work = new Work();

    private PartitionedApplication start(String... properties) {
        Stream<String> all = Stream.concat(Stream.of("lease.renew-interval=250ms"), Stream.of(properties));
        return PartitionedApplication.start(database, work, all.toArray(String[]::new));
    }

    private static void awaitHealth(PartitionedApplication application, Status status, String... details) {
        await().untilAsserted(() -> {
            Health health = application.health();
            assertThat(health.getDetails().toString()).contains(details);
            assertThat(health.getStatus()).isEqualTo(status);
        });
    }

    private static void fail() {
        throw new IllegalStateException("The feed is closed");
    }

    @Test
    void anActionThatHangsIsUnknownUntilItReturns() {
        try (PartitionedApplication application = start(IMPATIENT)) {
            application.awaitHeld(2);
            application.partitions().forEach("work", task -> new Thread(task).start(), partition -> work.hang());
            awaitHealth(application, Status.UNKNOWN, "action_hangs={count=2, partitions=[0, 1]", "within PT0.2S");
            work.heal();
            awaitHealth(application, Status.UP, "held=2");
            assertThat(application.health().getDetails()).doesNotContainKeys("problems", "reason");
        }
    }

    @Test
    void actionsThatKeepFailingAreUnknownButPassTheProbes() throws Exception {
        try (PartitionedApplication application = start("spring.main.web-application-type=servlet")) {
            application.awaitHeld(2);
            for (int run = 0; run < 3; run++) {
                assertThat(application.health().getStatus()).isEqualTo(Status.UP);
                application.partitions().forEach("read", Runnable::run, partition -> fail());
            }

            awaitHealth(application, Status.UNKNOWN, "held=2", "action_fails={count=2", "IllegalStateException");
            assertThat(application.health().toString()).doesNotContain("The feed is closed");
            for (String path : List.of("/health", "/health/readiness", "/health/liveness")) {
                assertThat(application.get(path).body()).contains("\"status\":\"UP\"");
            }

            application.partitions().forEach("read", partition -> {});
            assertThat(application.health().getStatus()).isEqualTo(Status.UP);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "begin_fails, 1, UNKNOWN, isn't running",
        "begin_fails, 2, DOWN, Fix the cause",
        "begin_hangs, 1, UNKNOWN, isn't running",
        "begin_hangs, 2, DOWN, restart this instance"
    })
    void workThatDoesNotBeginIsDownOnlyIfNoOtherWorkRuns(String kind, int affected, String status, String reason) {
        Runnable trouble = kind.equals("begin_fails") ? PartitionsHealthTest::fail : work::hang;
        work.onBegin = partition -> {
            if (partition.number() < affected) {
                trouble.run();
            }
        };
        try (PartitionedApplication application = start(IMPATIENT)) {
            awaitHealth(application, new Status(status), kind + "={count=" + affected + ", partitions=[0", reason);
        }
    }

    @ParameterizedTest
    @CsvSource({"end_fails, IllegalStateException", "end_hangs, thread dump"})
    void workThatDoesNotStopIsDown(String kind, String description) {
        work.onEnd = kind.equals("end_fails") ? partition -> fail() : partition -> work.hang();
        try (PartitionedApplication application = start(IMPATIENT)) {
            application.awaitHeld(2);
            CompletableFuture<Void> restart = CompletableFuture.runAsync(
                    () -> application.partitions().replaceCheckpoints(1, Map.of()), task -> new Thread(task).start());
            awaitHealth(
                    application, Status.DOWN, kind + "={count=1, partitions=[1]", description, "restart this instance");
            work.heal();
            restart.join();
            awaitHealth(application, Status.UP, "held=2");
        }
    }

    @Test
    void workThatIsGivenUpIsUnknown() {
        work.onBegin = partition -> partition.giveUp("The feed is closed");
        try (PartitionedApplication application = start()) {
            awaitHealth(application, Status.UNKNOWN, "work_fails={count=", "The feed is closed");
        }
    }

    @Test
    void aFailingStreamIsUnknownUntilItReconnects() {
        try (PartitionedApplication application =
                start("spring.main.sources=" + FakeStream.class.getName(), "lease.start-attempts=1000")) {
            FakeStream stream = application.context().getBean(FakeStream.class);
            application.awaitHeld(2);
            awaitHealth(application, Status.UP, "held=2");

            stream.fail(1);
            awaitHealth(application, Status.UNKNOWN, "reason=Lease feeds: stream fakeStream, partition 1 failed");

            stream.heal();
            awaitHealth(application, Status.UP, "held=2");
        }
    }

    @Test
    void lostCheckpointsAreDownUntilTheyAreReplaced() {
        JdbcTemplate jdbc = runOnce();
        assertThat(jdbc.update("delete from lease_state where name = 'feeds-partition#1'"))
                .isOne();
        try (PartitionedApplication application = start()) {
            awaitHealth(
                    application,
                    Status.DOWN,
                    "held=1",
                    "checkpoints_lost={count=1, partitions=[1]",
                    "leasestate/feeds/<partition>");
            application.partitions().replaceCheckpoints(1, Map.of());
            awaitHealth(application, Status.UP, "held=2");
        }
    }

    @Test
    void aDeletedStateIsDownUntilTheRemedyIsFollowed() throws Exception {
        JdbcTemplate jdbc = runOnce();
        jdbc.update("delete from lease_state");
        try (PartitionedApplication application = start("spring.main.web-application-type=servlet")) {
            awaitHealth(application, Status.DOWN, "held=0", "was lost", "empty the field 'state'", "feeds-0");
            assertThat(application.get("/health").statusCode()).isEqualTo(503);
            assertThat(application.get("/lease").body()).containsPattern("\"stateFailure\":\"[^\"]*was lost");

            jdbc.update("update lease set state = '' where name = 'feeds-0'");
            awaitHealth(application, Status.UP, "held=2");
        }
    }

    @Test
    void aLeaseWithAnotherIdIsUnknownUntilTheRemedyIsFollowed() {
        JdbcTemplate jdbc = runOnce();
        jdbc.execute("alter table lease rename to moved");
        jdbc.execute("alter table lease_state rename to moved_state");

        try (PartitionedApplication application =
                start("lease.jdbc.table=moved", "lease.jdbc.state-table=moved_state")) {
            awaitHealth(application, Status.UNKNOWN, "held=0", "free=2", "is not the one that was used before");
        }

        jdbc.update("update moved_state set lease_id = replace(lease_id, 'jdbc:lease/', 'jdbc:moved/')");
        try (PartitionedApplication application =
                start("lease.jdbc.table=moved", "lease.jdbc.state-table=moved_state")) {
            awaitHealth(application, Status.UP, "held=2");
        }
    }

    @ParameterizedTest
    @CsvSource({"lease.start-paused, true", "lease.candidate, false"})
    void anInstanceOutsideTheElectionIsUnknownButPassesItsProbes(String property, String value) throws Exception {
        try (PartitionedApplication application =
                start(property + "=" + value, "spring.main.web-application-type=servlet")) {
            awaitHealth(application, Status.UNKNOWN, "held=0", "not taking part", property);
            for (String path : List.of("/health", "/health/readiness", "/health/liveness")) {
                assertThat(application.get(path).body()).contains("\"status\":\"UP\"");
            }
        }
    }

    @Test
    void aSpareInstanceIsUpBeforeAndAfterItTakesOver() {
        String one = "lease.leases.feeds.partitions=1";
        try (PartitionedApplication first = start(one)) {
            first.awaitHeld(1);
            try (PartitionedApplication spare = start(one)) {
                awaitHealth(spare, Status.UP, "held=0", "free=0");
                first.context().close();
                awaitHealth(spare, Status.UP, "held=1");
            }
        }
    }

    /** Leaves a record for each partition, and assignments that say so. */
    private JdbcTemplate runOnce() {
        try (PartitionedApplication application = start()) {
            application.awaitHeld(2);
            application
                    .partitions()
                    .forEach("work", partition -> partition.state().commit("last", "1"));
            await().untilAsserted(() -> assertThat(
                            application.jdbc().queryForList("select entries from lease_state", String.class))
                    .anyMatch(entries -> entries.matches("(?s).* record 1\".* record 1\".*")));
        }
        return new JdbcTemplate(new DriverManagerDataSource(database));
    }
}
